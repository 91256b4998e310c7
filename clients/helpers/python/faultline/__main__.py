"""Serves a class as a client program: python -m faultline MODULE:CLASS [FOLDER TO IMPORT FROM]."""

import pkgutil
import sys

from faultline._client import serve

if len(sys.argv) < 2 or ":" not in sys.argv[1]:
    sys.exit(__doc__)
sys.path[:0] = sys.argv[2:]
serve(pkgutil.resolve_name(sys.argv[1])())
