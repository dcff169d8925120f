/** Faults that releases have had, as changes of the source text. The rehearsal must find each when it is put back. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export interface Substitution {
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

export interface KnownFault {
  readonly substitutions: readonly Substitution[];
  /** Matches the shortest story that shows this fault, and no other. */
  readonly story: RegExp;
  /** Where the search begins: earlier seeds show another effect of the same changes, or its theme is rare. */
  readonly firstSeed?: number;
}

/** A board compares its directory with no position that others have seen. */
const startsOnAnyData: Substitution = {
  file: "src/capabilities/volumes/board/positions/data-positions.ts",
  from: "others.find((other) => !mayReplace(position, other))",
  to: "undefined",
};

export const knownFaults: Readonly<Record<string, KnownFault>> = {
  // Nothing compares a copy with its volume, so a move makes a damaged one the volume.
  "damaged-move": {
    story: /A file in the copy.*with damaged data/s,
    substitutions: [
      {
        file: "src/capabilities/volumes/board/copies/copy-checks.ts",
        from: 'before: isFull ? "content" : needsStatus ? "status" : undefined,',
        to: "",
      },
      {
        file: "src/capabilities/volumes/board/copies/copy-checks.ts",
        from: "if (result.findings === undefined) return result;",
        to: "this.#verified = requests; return result;",
      },
      {
        file: "src/capabilities/volumes/board/copies/copy-checks.ts",
        from: "this.#recordDamage(health.damage);",
        to: "",
      },
    ],
  },
  // A volume whose directory is missing begins again, empty.
  "empty-start": {
    story: /starts on b\d with an empty volume/,
    substitutions: [
      {
        file: "src/capabilities/volumes/board/volume-directories.ts",
        from: 'hadDirectory(volume) || own !== undefined || marker === "unreadable" ?',
        to: "false ?",
      },
      startsOnAnyData,
    ],
  },
  // Deleting a PersistentVolume gives up its data and its copies, whatever its policy.
  "retain-ignored": {
    story: /policy Retain.*kubectl delete pv /s,
    substitutions: [
      {
        file: "src/capabilities/volumes/board/reclaim.ts",
        from: 'volume.spec.persistentVolumeReclaimPolicy !== "Retain"',
        to: "true",
      },
      {
        file: "src/capabilities/volumes/leader/copies/gather-facts.ts",
        from: 'volume.spec.persistentVolumeReclaimPolicy === "Retain"',
        to: "false",
      },
    ],
  },
  // A missing StorageClass means no copies, and the last copy goes although the volume's board no longer has the data.
  "last-copy-dropped": {
    story: /(is gone|dies).*(delete storageclass|copies=0).* lost: no command/s,
    substitutions: [
      {
        file: "src/capabilities/volumes/contract/copy-settings.ts",
        from: 'storageClass === undefined && storageClassName !== ""',
        to: "false",
      },
      {
        file: "src/capabilities/volumes/leader/copies/keepers.ts",
        from: "  if (chosen.includes(keeper) || ",
        to: "  if (settings.copies === 0 && isReady(facts, plan.source) && !chosen.includes(keeper)) return true;\n  if (chosen.includes(keeper) || ",
      },
    ],
  },
  // Nothing compares a volume with what its keepers and the fleet have seen, so an older clone of the card goes on.
  "clone-goes-on": {
    firstSeed: 400,
    story: /gets the clone of its card.*starts on b\d with (older data|an empty volume)/s,
    substitutions: [
      startsOnAnyData,
      {
        file: "src/capabilities/volumes/board/copies/plan.ts",
        from: "isFenced || mayReplace(position, copy.position)",
        to: "true",
      },
    ],
  },
  // An automatic update follows the workload's strategy, which starts the new pod beside the old one.
  "second-writer": {
    story: /The registry gets version.*uses the same data/s,
    substitutions: [
      {
        file: "src/api/rules/one-writer.ts",
        from: "differByUpdate(version, workload.spec.template)) && hasExclusiveData(workload)",
        to: "false)",
      },
    ],
  },
  // A drain leaves retained volumes behind, and nothing names them before their board is erased.
  "retained-erased": {
    firstSeed: 650,
    story: /policy Retain.*bramble leave --yes\. .* lost: no command/s,
    substitutions: [
      {
        file: "src/api/rules/volumes/reclaiming.ts",
        from: 'spec.persistentVolumeReclaimPolicy === "Retain" || spec.claimRef?.uid === undefined',
        to: "false",
      },
      {
        file: "src/capabilities/volumes/leader/telemetry/board-directories.ts",
        from: 'status.phase !== "Bound"',
        to: "false",
      },
    ],
  },
  // A restored fleet decides from its own state alone where each claim's data is.
  "restore-goes-back": {
    firstSeed: 350,
    story: /The fleet is (restored|recovered).*starts on b\d with (older data|an empty volume)/s,
    substitutions: [
      {
        file: "src/capabilities/backups/leader/search/plan.ts",
        from: "findWait(facts, request) ?? chooseData(facts, request)",
        to: '{ step: "release" }',
      },
      startsOnAnyData,
    ],
  },
  // A new pod waits only for the ending pods of its own workload, so a renamed one starts beside the old writer.
  "rename-overlaps": {
    story: /Rename .*uses the same data/s,
    substitutions: [
      {
        file: "src/capabilities/volumes/board/predecessors.ts",
        from: "writesTo(user.pod, claim)",
        to: "isReplica(user)",
      },
      {
        file: "src/capabilities/volumes/leader/volumes-leader.ts",
        from: "scheduling: earlierWritersPlugin(context),",
        to: "",
      },
    ],
  },
  // An update keeps only the claims of its own workload, although it migrates the database of another service.
  "database-not-kept": {
    story: /Compose project.*The registry gets version.*(with the data of|from two moments)/s,
    substitutions: [
      {
        file: "src/capabilities/updates/leader/data-facts.ts",
        from: "const others = listOtherServices(informers, workload);",
        to: "const others = [];",
      },
    ],
  },
  // Once a pod is deleted, its successor starts on the source, whatever the standby has done unseen.
  "standby-forgotten": {
    story: /site loses its uplink.*--force.*starts on b\d with older data/s,
    substitutions: [
      {
        file: "src/capabilities/volumes/leader/copies/standby.ts",
        from: "return !exists && findRoles(facts, plan) === undefined;",
        to: "return false;",
      },
      {
        file: "src/capabilities/volumes/leader/earlier-writers.ts",
        from: "return exists ? undefined :",
        to: "return true ? undefined :",
      },
      {
        file: "src/capabilities/volumes/board/claims-of-standbys.ts",
        from: "(!standby.isAsked && holdsPod(standby.pod))",
        to: "true",
      },
    ],
  },
  // A second command relies on the hold that it finds, and goes on after the hold's owner has released the claim.
  "hold-without-owner": {
    firstSeed: 142,
    story: /Two people type at once.*was read while the application wrote/s,
    substitutions: [
      {
        file: "src/capabilities/volumes/contract/claim-holds.ts",
        from: "if (hold === undefined) return undefined;\n  const { name, namespace }",
        to: "return undefined;\n  const { name, namespace }",
      },
      {
        file: "src/capabilities/volumes/contract/run-operation.ts",
        from: "await giveOrder(",
        to: "const isRefused = await giveOrder(",
      },
      {
        file: "src/capabilities/volumes/contract/run-operation.ts",
        from: "undo: false, command });",
        to: "undo: false, command }).catch(() => true); if (isRefused && work) return work(signal, async () => {});",
      },
    ],
  },
};

/** Throws if the source no longer has the text to replace, exactly once. */
export function substitutionsOf(fault: string, faults = knownFaults): readonly Substitution[] {
  const substitutions = faults[fault]?.substitutions;
  if (substitutions === undefined)
    throw new Error(`no fault is called ${fault}: use ${Object.keys(faults).join(", ")}`);
  for (const { file, from } of substitutions) {
    const times = readFileSync(join(import.meta.dirname, "../../..", file), "utf8").split(from).length - 1;
    if (times !== 1) throw new Error(`${file} has "${from}" ${times} times: adapt the fault ${fault}`);
  }
  return substitutions;
}
