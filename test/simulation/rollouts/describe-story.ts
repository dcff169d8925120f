/** The words for a story's setting and steps. */
import { unreachable } from "#lib/assert.ts";
import type { BoardPlan, Deed, Release, Service, Settings, Story } from "./story.ts";

export function describeSetting({ boards, settings, releases }: Story): readonly string[] {
  return [
    `${boards.length} boards${boards.flatMap((board) => describeBoard(board, settings)).join("")}.`,
    `The ${settings.project === undefined ? "DaemonSet" : "Project"}: ${describeSettings(settings)}.`,
    ...releases.slice(0, 1).map((release) => `It begins with ${describeRelease(release, settings)}.`),
  ];
}

export function describeDeed({ releases, settings }: Story, deed: Deed): string {
  switch (deed.type) {
    case "release":
    case "interrupted apply": {
      const [release] = releases.filter(({ number }) => number === deed.release);
      return `${deed.type === "release" ? "apply" : "an interrupted apply of"} ${release && describeRelease(release, settings)}`;
    }
    case "group value":
      return `the large shops get the value ${deed.value}`;
    case "own value":
      return `${deed.board} gets its own value ${deed.value}`;
    case "cut in its turn":
      return `${deed.board} will lose its link for ${deed.forMs / 1_000} s, after the first ${deed.after} of its turn`;
    case "loses its pod":
      return `${deed.board} ${deed.type}${deed.role === undefined ? "" : ` of the ${deed.role}`}`;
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
      return `${deed.board} ${deed.type}`;
    case "new leader":
      return deed.type;
    default:
      return unreachable(deed);
  }
}

function describeBoard(board: BoardPlan, { care }: Settings): readonly string[] {
  const { name, defect, brokenService, lacks, isCanary, isLarge } = board;
  return [
    ...(isLarge ? [`; ${name} is large`] : []),
    ...(defect === undefined ? [] : [`; ${name}${brokenService ? `'s ${brokenService}` : ""} is broken (${defect})`]),
    ...(lacks === undefined ? [] : [`; ${name} lacks the ${lacks}`]),
    ...(isCanary && typeof care !== "string" && care.first === "canaries" ? [`; ${name} is a canary`] : []),
  ];
}

function describeSettings({ project, care, surges, pace, minReadySeconds, probe, startMs }: Settings): string {
  return [
    typeof care === "string" ? care : `policy ${JSON.stringify(care)}`,
    ...(pace === undefined ? [] : [`${surges ? "maxSurge" : "maxUnavailable"} ${pace}`]),
    `minReadySeconds ${minReadySeconds}`,
    probe === undefined ? "no probe" : `a ${probe} that passes after ${startMs / 1_000} s`,
    ...(project?.waitsForDb ? ["the till waits for the db"] : []),
  ].join(", ");
}

function describeRelease(release: Release, { project }: Settings): string {
  const { number, changes, services, needs, culprit, flaw, only } = release;
  const where = only === undefined ? "everywhere" : `on ${only.join(", ") || "no board"}`;
  const listed = services.map((each) => `${describeService(each)}${each.isPartial ? " on large boards" : ""}`);
  const facts = [
    flaw === undefined ? "good" : `${project ? `${culprit} ` : ""}${flaw} ${where}`,
    `new ${changes}`,
    ...needs.map((need) => `needs the ${need}`),
    ...(project ? [listed.join(", ")] : []),
  ];
  return `release ${number} (${facts.join("; ")})`;
}

export function describeService({ name, since }: Service): string {
  return `${name}@${since}`;
}
