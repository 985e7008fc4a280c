# SPDX-License-Identifier: Apache-2.0
"""A preloaded library that makes system calls behave as on other machines. See shim.c for its variables."""
import subprocess
from pathlib import Path


def shimmed(context, **variables):
    """A command prefix."""
    library = context.work / "shim.so"
    if not library.exists():
        subprocess.run(["gcc", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("shim.c"), "-ldl"], check=True)
    return ["env", f"LD_PRELOAD={library}", *(f"{name}={value}" for name, value in variables.items())]
