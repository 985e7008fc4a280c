# SPDX-License-Identifier: Apache-2.0
"""The raw wire tests as one program."""

import importlib
import sys
from pathlib import Path

from wire import framework

if __name__ == "__main__":
    for module in sorted(Path(__file__).parent.glob("*_tests.py")):
        importlib.import_module(f"wire.{module.stem}")
    sys.exit(framework.run_all(sys.argv[1:]))
