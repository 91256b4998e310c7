"""A correct job queue on PostgreSQL. Without the method requeue, the hunt shows how a job is lost."""

import faultline
import psycopg

CLAIM = """UPDATE jobs SET state = 'running', claimed = now()
    WHERE id = (SELECT id FROM jobs WHERE state = 'waiting' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED)
    RETURNING id"""


class Jobs(faultline.Operations):
    def connect(self, cluster: faultline.Cluster) -> None:
        self.db = psycopg.connect(cluster.stores["postgres"].url, autocommit=True)
        self.db.execute("CREATE TABLE IF NOT EXISTS jobs (id int PRIMARY KEY, state text, claimed timestamptz)")

    @faultline.operation
    def submit(self, key: str, job: int) -> None:
        self.db.execute("INSERT INTO jobs VALUES (%s, 'waiting')", [job])

    @faultline.operation(at_least_once=True)  # workers call it again and again
    def work(self, key: str) -> None:
        for (job,) in self.db.execute(CLAIM).fetchall():
            self.db.execute("UPDATE jobs SET state = 'done' WHERE id = %s", [job])

    @faultline.recovery  # in production, a timer calls it
    def requeue(self, key: str) -> None:
        stalled = "state = 'running' AND claimed < now() - interval '5 minutes'"
        self.db.execute(f"UPDATE jobs SET state = 'waiting' WHERE {stalled}")

    @faultline.observer(final=True)  # while a worker runs, its job may be "running"
    def states(self, key: str) -> dict[int, str]:
        return dict(self.db.execute("SELECT id, state FROM jobs").fetchall())


if __name__ == "__main__":
    faultline.serve(Jobs())
