"""In-memory clients of a store for the test of the helpers. They hold one value each."""

import sys

import faultline


class Memory(faultline.Client):
    value = None

    def connect(self, cluster):
        pass

    def put(self, key, value):
        self.value = str(value)

    def take(self, key, value=None):
        taken, self.value = self.value, None
        return taken


class Register(Memory, faultline.Register):
    write = Memory.put

    def read(self, key):
        return self.value

    def cas(self, key, old, new):
        if self.value != str(old):
            return False
        self.put(key, new)
        return True


class Set(Memory, faultline.Set):
    add, remove = Memory.put, Memory.take

    def elements(self, key):
        return {self.value.encode()} if self.value else set()


class Queue(Memory, faultline.Queue):
    enqueue, dequeue = Memory.put, Memory.take


class Transactions(Memory, faultline.Transactions):
    isolation = "serializable"

    def transact(self, steps):
        return [None, [steps[len(steps) // 2][2]]]


class Bank(Memory, faultline.Bank):
    def open(self, balances):
        self.value = balances

    def transfer(self, source, target, amount):
        return self.value[source] >= amount

    def balances(self, accounts):
        return self.value


class Ids(Memory, faultline.UniqueIds):
    def generate(self, key):
        return key + "-1"


class Tickets(Memory, faultline.Workload):
    by_key, final, initial = True, ("last",), 0

    def generate(self, random):
        return "take", random.unique()

    async def take(self, key, count):
        return 10 * count


class Modelled(Tickets):
    def step(self, last, f, count):
        if f != "take":
            raise ValueError(f)
        return last + count, last + count


class Checked(Tickets):
    def connect(self, cluster):
        raise OSError("there are no nodes")

    def check(self, history):
        yield faultline.Anomaly("gap", history[0].node, history)


if sys.argv[1] == "history":
    faultline.serve(Checked())
else:
    faultline.serve(Modelled(), Register(), Set(), Queue(), Transactions(), Bank(), Ids())
