# SPDX-License-Identifier: Apache-2.0
"""The table of a comparison of broker sets, as Markdown."""
import statistics

import machine


def _median(rows, what):
    values = [r[what] for r in rows or () if r[what] is not None]
    return statistics.median(values) if values else None


def _number(value):
    return "–" if value is None else f"{value:.0f}"


def _share(rate, outstanding, sync_us):
    return f"{100 * rate * 1.5 * sync_us / 1e6 / outstanding:.0f} %"


def _without_sync(figures, flush, size, outstanding, rate):
    rows = figures.get(("ASYNC_FLUSH", size, outstanding), {}).get("gantry")
    if flush != "SYNC_FLUSH" or not rate or not rows:
        return "–"
    return f"{100 * rate / _median(rows, 'msgs_per_s'):.0f} %"


def slow_table(figures, sync_us, delay_us):
    """Of Gantry where the disk decides, not the CPUs that three members and the clients share."""
    lines = ["", "## Slow disk", "",
             f"`SYNC_FLUSH` with {delay_us} µs added to every fdatasync ({sync_us:.0f} µs with three writers):", "",
             "| bytes | in flight | Gantry msgs/s | p50 µs | of disk limit |", "|---:|---:|---:|---:|---:|"]
    for (_, size, outstanding), rows in figures.items():
        rate = _median(rows["gantry"], "msgs_per_s")
        lines.append(f"| {size} | {outstanding} | {rate:.0f} | {_median(rows['gantry'], 'p50_us'):.0f} | "
                     f"{_share(rate, outstanding, sync_us)} |")
    return "\n".join(lines) + "\n"


def table(figures, sync_us, new_sync_us):
    lines = ["# Broker set benchmarks", "",
             "Gantry is compared with Apache RocketMQ 5.5.0 in DLedger mode. Three members, the NameServer and the clients share one",
             "machine, and the two systems run in turn, so compare only within a table.",
             "See also the [single-broker benchmarks](benchmarks.md).", "",
             f"The command is `./dev bench sets`. {machine.describe()}.", "",
             "## Throughput", "",
             "Figures are medians. DLedger acknowledges from memory with either `flushDiskType`. With `SYNC_FLUSH`, Gantry acknowledges",
             "once a quorum has the message on disk.", "",
             "The *disk limit* is messages in flight ÷ (1.5 × the median fdatasync time of three concurrent writers). It is given for",
             "overwritten blocks and for new blocks, which a log writes. Where the shared CPUs are the bottleneck, the last column says",
             "more: the rate relative to `ASYNC_FLUSH`.", "",
             f"fdatasync with three writers: {sync_us:.0f} µs, or {new_sync_us:.0f} µs for new blocks.", "",
             "| flush | bytes | in flight | Gantry msgs/s | p50 µs | DLedger msgs/s | p50 µs | × DLedger | of disk limit | with new blocks | of ASYNC_FLUSH |",
             "|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|"]
    for (flush, size, outstanding), rows in figures.items():
        ours, theirs = rows.get("gantry"), rows.get("dledger")
        rate, peer = _median(ours, "msgs_per_s"), _median(theirs, "msgs_per_s")
        ratio = f"{rate / peer:.1f}" if rate and peer else "–"
        shares = " | ".join(_share(rate, outstanding, us) if rate and flush == "SYNC_FLUSH" else "–" for us in (sync_us, new_sync_us))
        lines.append(f"| {flush} | {size} | {outstanding} | {_number(rate)} | {_number(_median(ours, 'p50_us'))} | {_number(peer)} | "
                     f"{_number(_median(theirs, 'p50_us'))} | {ratio} | {shares} | {_without_sync(figures, flush, size, outstanding, rate)} |")
    return "\n".join(lines) + "\n"


def gaps_table(kills, moves):
    """`kills`: of each side. `moves`: planned changes of Gantry's leader, where requests wait for the next one."""
    rows = {f"{who}, `kill -9`": gaps for who, gaps in kills.items()}
    rows["gantry, planned"] = moves
    peer = statistics.median(kills["dledger"]) if "dledger" in kills else None
    lines = ["", "## Failover", "",
             "Time without an acknowledgement after a leader change, for a client that refreshes its route on an error:", "",
             "| | median | worst | samples | × DLedger |", "|---|---:|---:|---:|---:|"]
    for who, gaps in rows.items():
        if gaps:
            typical = statistics.median(gaps)
            ratio = f"{peer / typical:.1f}" if peer else "–"
            lines.append(f"| {who} | {typical:.3f} s | {max(gaps):.3f} s | {len(gaps)} | {ratio} |")
    return "\n".join(lines) + "\n"
