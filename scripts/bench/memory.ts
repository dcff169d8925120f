/** Resident memory of voters, one of them the leader, and of a plain board, all of them with a DaemonSet running. */

import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { brambleProcess } from "../../test/lab/bramble-process.ts";
import type { Lab } from "../../test/lab/lab.ts";
import { leaderOf } from "../../test/lab/leader.ts";
import type { BenchRun } from "./bench-run.ts";
import { memoryGoals } from "./goals.ts";
import { median } from "./statistics.ts";

const samples = 8;

export async function memory(lab: Lab, { seconds, reached }: BenchRun): Promise<void> {
  const leader = await leaderOf(lab);
  console.log("board     seconds  VmRSS MB  RssAnon MB");
  const resident = { leader: [] as number[], plain: [] as number[] };
  for (let sample = 0; sample < samples; sample += 1) {
    await pause((seconds / samples) * 1_000);
    for (const { name, voter } of lab.record.boards) {
      const { rss, anonymous } = readMemory(brambleProcess(lab.record.name, name));
      const role = name === leader ? `${name}*` : name;
      const at = Math.round(((sample + 1) * seconds) / samples);
      console.log(
        `${role.padEnd(10)}${String(at).padStart(7)}${rss.toFixed(1).padStart(10)}${anonymous.toFixed(1).padStart(12)}`,
      );
      // Boards give back what their start needed within some seconds.
      if (sample < samples / 2) continue;
      if (name === leader) resident.leader.push(rss);
      else if (!voter) resident.plain.push(rss);
    }
  }
  const [leaderMb, plainMb] = [median(resident.leader), median(resident.plain)];
  reached({ row: "memory", name: "leader", value: leaderMb, goal: { atMost: memoryGoals.leaderMb } });
  console.log(
    `\n* leader, voter and agent in one: median ${leaderMb.toFixed(1)} MB RSS (goal at most ${memoryGoals.leaderMb} MB)`,
  );
  if (Number.isNaN(plainMb)) return;
  reached({ row: "memory", name: "plain board", value: plainMb, goal: { atMost: memoryGoals.plainMb } });
  console.log(`plain board: median ${plainMb.toFixed(1)} MB RSS (goal at most ${memoryGoals.plainMb} MB)`);
}

/** In MB of 10⁶ bytes. */
function readMemory(pid: number): { rss: number; anonymous: number } {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  const of = (field: string) => (Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(status)?.[1]) * 1_024) / 1e6;
  return { rss: of("VmRSS"), anonymous: of("RssAnon") };
}
