import { expect, it } from "vitest";
import {
  type BackupOwner,
  buildClaimTags,
  buildStateTags,
  type ResticSnapshot,
  shortId,
} from "../contract/backup-catalogue.ts";
import { planRemoval, type Retention } from "./retention.ts";

const owner = { fleet: "home", authority: "ca", schedule: "nightly" };
const idOf = (day: string, kind: "a" | "c") => `${kind}${day.replaceAll(/\D/g, "").slice(-7).padStart(7, "0")}`;

/** `day`: `03-01`, of 2026, perhaps with its hour: `03-01T23`. */
function backupAt(day: string, of: BackupOwner = owner, stateTimeMs?: number): ResticSnapshot[] {
  const time = `2026-${day.includes("T") ? day : `${day}T03`}:00:00Z`;
  const saved = { claim: "default/db", snapshot: idOf(day, "c"), files: 1, bytes: 1 };
  return [
    { id: saved.snapshot.padEnd(64, "0"), time, tags: buildClaimTags(of, saved.claim) },
    { id: idOf(day, "a").padEnd(64, "0"), time, tags: buildStateTags(of, [saved], { stateTimeMs }) },
  ];
}

function backupsToKeep(
  days: readonly string[],
  retention: Partial<Retention>,
  repeating: readonly string[] = [],
): string[] {
  const usual = {
    owner,
    keep: { last: 1 },
    claims: ["default/db"],
    pinned: [],
    awaited: [],
    nowMs: Date.UTC(2026, 5, 1),
    timeZone: "UTC",
  };
  const { snapshots: forgotten } = planRemoval(
    { snapshots: days.flatMap((day) => backupAt(day, owner, repeating.includes(day) ? 1 : undefined)), unreadable: [] },
    { ...usual, ...retention },
  );
  const kept = days.filter((day) => !forgotten.includes(idOf(day, "a")));
  expect(days.filter((day) => !forgotten.includes(idOf(day, "c")))).toEqual(kept);
  return kept;
}

// 1 March 2026 is a Sunday.
const days = ["01-30", "01-31", "02-27", "02-28", "03-01", "03-02T01", "03-02T02"];

it.each<[Retention["keep"], string[]]>([
  [{ last: 2 }, ["03-02T01", "03-02T02"]],
  [{ last: 1, daily: 3 }, ["02-28", "03-01", "03-02T02"]],
  [{ last: 1, weekly: 3 }, ["01-31", "03-01", "03-02T02"]],
  [{ last: 1, monthly: 12 }, ["01-31", "02-28", "03-02T02"]],
])("%j keeps %j", (keep, kept) => expect(backupsToKeep(days, { keep })).toEqual(kept));

it("counts days in the schedule's zone", () => {
  const timeZone = "Africa/Johannesburg";
  expect(backupsToKeep(["03-01T21", "03-01T23"], { keep: { last: 1, daily: 2 }, timeZone })).toHaveLength(2);
});

it("lets no backup from the future push out today's", () => {
  expect(backupsToKeep(["03-01", "03-02", "12-24"], {})).toEqual(["03-02", "12-24"]);
});

it("keeps the backup that a claim waits for", () => {
  const awaited = [{ claim: "default/db", backup: idOf("01-31", "a") }];
  expect(backupsToKeep(days, { awaited })).toEqual(["01-31", "03-02T02"]);
});

it("keeps the last backup with its own state for as long as the newest one repeats that state", () => {
  const repeating = ["03-03", "03-04"];
  expect(backupsToKeep(["03-01", "03-02", ...repeating], {}, repeating)).toEqual(["03-02", "03-04"]);
  expect(backupsToKeep(["03-02", ...repeating, "03-05"], {}, repeating)).toEqual(["03-05"]);
});

it("removes first passes, and nothing of other programs, schedules, or an earlier fleet of the same name", () => {
  const [firstPass] = backupAt("03-05");
  const snapshots = [
    ...backupAt("03-01", { ...owner, authority: "lost" }),
    ...backupAt("03-02", { ...owner, schedule: "hourly" }),
    { id: "f".repeat(64), time: "2026-03-03T00:00:00Z" },
    ...backupAt("03-04"),
    ...(firstPass === undefined ? [] : [firstPass]),
  ];
  const retention = {
    owner,
    keep: { last: 1 },
    claims: [],
    pinned: [],
    awaited: [],
    nowMs: Date.UTC(2026, 5, 1),
    timeZone: "UTC",
  };
  expect(planRemoval({ snapshots, unreadable: [] }, retention).snapshots).toEqual([shortId(firstPass?.id ?? "")]);
  // The state of that run may be the unreadable snapshot.
  expect(planRemoval({ snapshots, unreadable: ["0000000a"] }, retention).snapshots).toEqual([]);
});
