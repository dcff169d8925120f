/** Whether the clock is right, and will be right after a restart. */
import { leapMsMax } from "#lib/fleet-clock.ts";
import type { HostFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";

export function checkClock({ clock, system: { hasSystemd } }: HostFacts): readonly Finding[] {
  const { nowMs, floorMs, hasRealTimeClock, timeDaemon, isSynchronized } = clock;
  const startDaemon = hasSystemd
    ? "timedatectl set-ntp true (apt-get install systemd-timesyncd where that is refused)"
    : "apt-get install chrony";
  const steps = hasSystemd ? [{ kind: "run" as const, command: ["timedatectl", "set-ntp", "true"] as const }] : [];
  if (nowMs > floorMs + leapMsMax) {
    return [
      {
        check: "clock",
        severity: "error",
        what: `the clock is far in the future (${formatDate(nowMs)})`,
        why: "every certificate seems to have expired, so the board cannot connect to its fleet or pull images",
        fix: `${startDaemon}; without a network: date -s 'YYYY-MM-DD hh:mm'`,
        ...(steps.length > 0 && { steps }),
      },
    ];
  }
  const isPast = nowMs < floorMs;
  if (isPast && timeDaemon === undefined) {
    return [
      {
        check: "clock",
        severity: "error",
        what: `the clock is in the past (${formatDate(nowMs)}), and no time service is running`,
        why: "certificates of registries seem not valid yet, so images are not pulled; CronJobs wait; events and logs have wrong times",
        fix: `${startDaemon}; without a network: date -s 'YYYY-MM-DD hh:mm'`,
        ...(steps.length > 0 && { steps }),
      },
    ];
  }
  if (isPast) {
    return [
      {
        check: "clock",
        severity: "error",
        what: `the clock is in the past (${formatDate(nowMs)}); ${timeDaemon} has not reached a time server yet`,
        why: "certificates of registries seem not valid yet, so images are not pulled; CronJobs wait; events and logs have wrong times",
        fix: "check that the board reaches its time server (UDP port 123), then run the doctor again",
      },
    ];
  }
  if (timeDaemon === undefined) {
    return [
      {
        check: "time-source",
        severity: hasRealTimeClock ? "note" : "warning",
        what: hasRealTimeClock
          ? "no time service is running"
          : "no time service is running, and the clock has no battery",
        why: hasRealTimeClock
          ? "the clock drifts by seconds a day: event times of different boards cannot be compared"
          : "after a power loss the clock continues from where it stopped, possibly days behind",
        fix: startDaemon,
        ...(steps.length > 0 && { steps }),
      },
    ];
  }
  if (isSynchronized !== false) return [];
  return [
    {
      check: "time-source",
      severity: "note",
      what: `${timeDaemon} is not synchronized with a time server`,
      why: "normal at an offline site, but clocks drift: set the clock of one board, and let the others follow it",
      fix: "timedatectl timesync-status (or chronyc sources) shows which servers it tries",
    },
  ];
}

function formatDate(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 10);
}
