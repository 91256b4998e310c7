"""A client of the toy store that stays broken after its first error, like a driver that does not reconnect."""

import http.client

import faultline


class Stubborn(faultline.Register):
    broken = False

    def connect(self, cluster: faultline.Cluster) -> None:
        self.address = cluster.address
        self.read("unused")

    def send(self, method: str, key: str, body: str = "") -> str:
        if self.broken:
            raise ConnectionError("the channel is closed")
        self.broken = True
        connection = http.client.HTTPConnection(*self.address)
        connection.request(method, "/" + key, body)
        answer = connection.getresponse().read().decode()
        connection.close()
        self.broken = False
        return answer

    def read(self, key: str) -> faultline.Value:
        return self.send("GET", key) or None

    def write(self, key: str, value: int) -> None:
        self.send("PUT", key, str(value))


faultline.serve(Stubborn())
