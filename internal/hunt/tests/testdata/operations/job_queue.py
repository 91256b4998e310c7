"""The queue that `faultline init` writes. With an argument, it has no recovery."""

import sys

import faultline
from operations.jobs import Jobs

if sys.argv[1:]:
    del Jobs.requeue
faultline.serve(Jobs())
