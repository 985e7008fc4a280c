# SPDX-License-Identifier: Apache-2.0
"""The table of a comparison of broker sets, as Markdown."""
import statistics

import machine
import markdown
import warm_up

NAMES = {"gantry": "Gantry", "dledger": "DLedger"}


def table(commit, figures, sync_us, options):
    rows = [[title, f"{of[256]['msgs_per_s']:,.0f}", f"{of[1]['p50_us']:,.0f}"] for title, of in figures.items()]
    return "\n\n".join((
        "# Broker set benchmarks",
        "Gantry is compared with Apache RocketMQ 5.5.1 in DLedger mode. The [benchmarks](benchmarks.md) begin with the cost of application traffic "
        "on a set as the chart configures it, and also cover a single broker.",
        f"All figures come from one run of `./dev bench sets` at {commit}. {machine.describe()}.",
        "Three members, the NameServer and the clients share the CPUs and the disk. That slows three JVMs most, so the "
        "ratios do not carry over to separate machines.",
        "## Throughput",
        f"Sends of 1 KiB; medians of {options.rounds} runs of {options.seconds} s. {warm_up.METHOD} DLedger acknowledges from memory "
        f"with either `flushDiskType`. A sync takes {sync_us:,.0f} µs on this disk with three writers.",
        markdown.table(["set", "messages/s, 256 in flight", "one at a time, median µs"], rows))) + "\n"


def gaps_table(kills, moves):
    """`kills`: of each side. `moves`: planned changes of Gantry's leader, where requests wait for the next one."""
    rows = {f"{NAMES[who]}, `kill -9`": gaps for who, gaps in kills.items()}
    rows["Gantry, planned"] = moves
    peer = statistics.median(kills["dledger"]) if "dledger" in kills else None
    lines = ["", "## Failover", "",
             "Time without an acknowledgement after a leader change, with `ASYNC_FLUSH`, for a client that refreshes its route on an error. Killed members "
             "restart, so these JVMs are not warm:", "",
             "| | median | worst | samples | × DLedger |", "|---|---:|---:|---:|---:|"]
    for who, gaps in rows.items():
        if gaps:
            typical = statistics.median(gaps)
            ratio = f"{peer / typical:.1f}" if peer and "kill" in who else "–"
            lines.append(f"| {who} | {typical:.3f} s | {max(gaps):.3f} s | {len(gaps)} | {ratio} |")
    return "\n".join(lines) + "\n"
