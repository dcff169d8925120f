/** The words for a story's setting and steps. */
import { unreachable } from "#lib/assert.ts";
import type { BoardPlan, Deed, Release, Settings, Story } from "./story.ts";

export function describeSetting({ boards, settings, releases }: Story): readonly string[] {
  return [
    `${boards.length} boards${boards.flatMap((board) => describeBoard(board, settings)).join("")}.`,
    `The DaemonSet: ${describeSettings(settings)}.`,
    ...releases.slice(0, 1).map((release) => `It begins with ${describeRelease(release)}.`),
  ];
}

export function describeDeed({ releases }: Story, deed: Deed): string {
  switch (deed.type) {
    case "release":
      return releases
        .flatMap((each) => (each.number === deed.release ? `apply ${describeRelease(each)}` : []))
        .join("");
    case "power cut":
    case "pulled cable":
    case "uncertain clock":
    case "sale":
      return `${deed.type} on ${deed.boards.join(", ")} for ${deed.forMs / 1_000} s`;
    case "dies":
    case "leaves":
    case "stays busy":
    case "is pinned":
    case "is replaced":
    case "loses its pod":
      return `${deed.board} ${deed.type}`;
    case "new leader":
      return deed.type;
    default:
      return unreachable(deed);
  }
}

function describeBoard({ name, defect, lacks, isCanary }: BoardPlan, { care }: Settings): readonly string[] {
  return [
    ...(defect === undefined ? [] : [`; ${name} is broken (${defect})`]),
    ...(lacks === undefined ? [] : [`; ${name} lacks the ${lacks}`]),
    ...(isCanary && typeof care !== "string" && care.first === "canaries" ? [`; ${name} is a canary`] : []),
  ];
}

function describeSettings({ care, surges, pace, minReadySeconds, probe, startMs }: Settings): string {
  return [
    typeof care === "string" ? care : `policy ${JSON.stringify(care)}`,
    ...(pace === undefined ? [] : [`${surges ? "maxSurge" : "maxUnavailable"} ${pace}`]),
    `minReadySeconds ${minReadySeconds}`,
    probe === undefined ? "no probe" : `a ${probe} that passes after ${startMs / 1_000} s`,
  ].join(", ");
}

function describeRelease({ number, changes, needs, flaw, only }: Release): string {
  const quality =
    flaw === undefined ? "good" : `${flaw} ${only === undefined ? "everywhere" : `on ${only.join(", ")}`}`;
  return `release ${number} (${[quality, `new ${changes}`, ...needs.map((need) => `needs the ${need}`)].join("; ")})`;
}
