"""The model of the Go package tickets, and a store in memory. The argument names a mistake of the model, if any."""

import random
import sys

import faultline

mistake = "".join(sys.argv[1:])


def step(state, f, argument):
    if f == "take":
        state += argument
    elif f == "reset":
        state = min(state, argument)
    elif f == "append":
        state += 1
    return state, state


class Tickets(faultline.Workload):
    by_key, final, initial = True, "last", 0

    def generate(self, random):
        return random.choice([("take", 2), "last"]) if mistake != "draws-nothing" else None

    def step(self, state, f, argument):
        if mistake == "raises":
            return {}[f]
        if mistake == "guesses":
            return state + random.random(), state
        return step(state, f, argument)

    def connect(self, cluster):
        self.states = {}

    def take(self, key, count):
        self.states[key], result = step(self.states.get(key, 0), "take", count)
        return result + (mistake == "counts-from-one")

    def last(self, key):
        return self.states.get(key, 0)


faultline.serve(Tickets())
