import { defaultServiceCidr } from "#api/services/service-range.ts";
import type { HostFacts, Wanted } from "#doctor/facts.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { readHealthRecord } from "../health-record.ts";
import { readClockFacts, readPowerFacts, readSystemFacts } from "./board-health.ts";
import { readEngineFacts } from "./engine-facts.ts";
import { readFirewall } from "./firewall-facts.ts";
import { readFleetFacts } from "./fleet-facts.ts";
import { readKernelFacts } from "./kernel-facts.ts";
import { readNetworkFacts } from "./network-facts.ts";
import { readProcesses } from "./processes.ts";
import { readInstalledPrograms } from "./program-facts.ts";
import { gatherRequirementFacts, type ProcessContext, thisProcess } from "./requirement-facts.ts";
import { readRefusedRules } from "./rule-facts.ts";
import { readStorageFacts, readSwaps } from "./storage-facts.ts";

export interface HostQuestion {
  /** The board's intended settings. The identity of a board that has joined a fleet overrides them. */
  readonly wanted: Wanted;
  readonly nowMs: number;
  /** The earliest plausible time. A clock that shows an earlier time is wrong. */
  readonly floorMs: number;
}

/** Collects all facts for the doctor, without changing the board. Unreadable facts are left out. */
export async function gatherHostFacts(
  root: HostRoot,
  { wanted, nowMs, floorMs }: HostQuestion,
  processContext: ProcessContext = thisProcess,
): Promise<HostFacts> {
  const processes = await readProcesses(root);
  const requirements = await gatherRequirementFacts(root, processContext);
  const { identity, facts: fleet } = await readFleetFacts(root, wanted.dataDir, processes);
  const engine =
    requirements.engine === "answers" ? await readEngineFacts(root.socket(requirements.engineSocket)) : undefined;
  const places = [{ path: wanted.dataDir, purpose: "data" as const }];
  const images = engine && { path: engine.dataRoot, purpose: "images" as const };
  const [system, kernel, clock, network, power, swaps, storage] = await Promise.all([
    readSystemFacts(root),
    readKernelFacts(root),
    readClockFacts(root, processes, { nowMs, floorMs }),
    readNetworkFacts(root, processes),
    readPowerFacts(root),
    readSwaps(root),
    Promise.all([...places, ...(images === undefined ? [] : [images])].map((place) => readStorageFacts(root, place))),
  ]);
  return {
    requirements,
    installed: await readInstalledPrograms(root, processContext.env["PATH"] ?? ""),
    wanted:
      identity === undefined
        ? wanted
        : {
            ...wanted,
            ports: { ...wanted.ports, ...identity.ports },
            podCidr: identity.podCidr,
            serviceCidr: identity.serviceCidr ?? defaultServiceCidr,
          },
    system,
    kernel: { ...kernel, refusedRules: await readRefusedRules(root, requirements) },
    engine,
    clock,
    storage,
    swaps,
    // journald empties this directory once it writes to the disk.
    isJournalInMemory: (await root.names("/run/log/journal")).length > 0,
    network,
    firewall: await readFirewall(root),
    power,
    fleet,
    health: (identity && (await readHealthRecord(root, identity.node))) ?? [],
  };
}
