/** Creates the board's Node object from the board's own facts. Pure. */

import type { NodeCondition, NodeStatus } from "#api/kinds/node-status.ts";
import { formatTime } from "#api/meta/time.ts";
import { healthConditions } from "#api/rules/board-health.ts";
import { resolveThreshold, type UpkeepSettings } from "#api/rules/node-pressure/upkeep-settings.ts";
import type { HealthRow } from "#lib/parts/fault.ts";
import { declaredFeatures } from "#previous-release/contract/declared-features.ts";
import { addressCount } from "../pod/address-book.ts";
import type { BoardFacts } from "../ports/machine.ts";

const podsMax = 110;

export interface BoardState {
  readonly node: string;
  readonly facts: BoardFacts;
  /** The board's address on the fleet's network. */
  readonly address: string | undefined;
  /** The pod address range, such as `10.42.1.0/24`; undefined until the leader has assigned one. */
  readonly podCidr: string | undefined;
  readonly version: string;
  /** The container engine and its version, such as `docker://20.10.24`; undefined until it has answered once. */
  readonly engine: string | undefined;
  readonly health: readonly HealthRow[];
  /** The settings that reserve resources for the board's own programs. */
  readonly upkeep: UpkeepSettings;
  /** The board's images; undefined until the engine has listed them. */
  readonly images: NodeStatus["images"];
  readonly annotations: Readonly<Record<string, string>>;
  /** Amounts of extended resources; see `isBoardResource`. */
  readonly resources?: Readonly<Record<string, string>>;
}

export interface BoardNode {
  readonly apiVersion: "v1";
  readonly kind: "Node";
  readonly metadata: {
    readonly name: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly annotations: Readonly<Record<string, string>>;
  };
  readonly status: NodeStatus;
}

/** The Node to report. `previous` provides the transition times of unchanged conditions. */
export function buildNode(state: BoardState, previous: readonly NodeCondition[], nowMs: number): BoardNode {
  const { node, facts, address, podCidr, annotations } = state;
  const capacity = {
    cpu: `${facts.cpuCount}`,
    memory: `${Math.floor(facts.memoryBytes / 1024)}Ki`,
    "ephemeral-storage": `${Math.floor(facts.storageBytes / 1024)}Ki`,
    pods: `${podCidr === undefined ? podsMax : Math.min(podsMax, addressCount(podCidr))}`,
    ...state.resources,
  };
  const allocatable = allocatableBytes(facts, state.upkeep);
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: node, labels: boardLabels(node, facts), annotations },
    status: {
      capacity,
      allocatable: {
        ...capacity,
        memory: `${Math.floor(allocatable.memory / 1024)}Ki`,
        "ephemeral-storage": `${Math.floor(allocatable.storage / 1024)}Ki`,
      },
      conditions: healthConditions(state.health, previous, {
        hasPodCidr: podCidr !== undefined,
        now: formatTime(nowMs),
      }),
      addresses: [
        ...(address === undefined ? [] : [{ type: "InternalIP", address }]),
        { type: "Hostname", address: node },
      ],
      daemonEndpoints: {},
      ...(state.images && { images: state.images }),
      nodeInfo: {
        machineID: facts.machineId,
        systemUUID: facts.systemUuid,
        bootID: facts.bootId,
        kernelVersion: facts.kernelVersion,
        osImage: facts.osImage,
        containerRuntimeVersion: state.engine ?? "",
        kubeletVersion: state.version,
        kubeProxyVersion: state.version,
        operatingSystem: "linux",
        architecture: facts.arch,
      },
      declaredFeatures: [...declaredFeatures],
    },
  };
}

/** Returns the capacity minus the system reserve and the eviction threshold, as in Kubernetes. */
function allocatableBytes(
  { memoryBytes, storageBytes }: BoardFacts,
  { systemReserved, evictionHard }: UpkeepSettings,
): { readonly memory: number; readonly storage: number } {
  const left = (total: number, reserved: number, threshold: string) =>
    Math.max(0, total - reserved - resolveThreshold(threshold, total));
  return {
    memory: left(memoryBytes, systemReserved.memoryBytes, evictionHard["memory.available"]),
    storage: left(storageBytes, systemReserved.storageBytes, evictionHard["nodefs.available"]),
  };
}

function boardLabels(node: string, facts: BoardFacts): Record<string, string> {
  const model = facts.model === undefined ? "" : labelValue(facts.model);
  return {
    "kubernetes.io/hostname": node,
    "kubernetes.io/arch": facts.arch,
    "kubernetes.io/os": "linux",
    // Kubernetes still sets these deprecated labels, and many published manifests select by them.
    "beta.kubernetes.io/arch": facts.arch,
    "beta.kubernetes.io/os": "linux",
    ...(model !== "" && { "bramble.io/board-model": model }),
  };
}

/** Converts `Raspberry Pi 4 Model B Rev 1.4` to a valid label value: `raspberry-pi-4-model-b-rev-1.4`. */
function labelValue(text: string): string {
  return text
    .toLowerCase()
    .replace(/[^a-z0-9._]+/g, "-")
    .replace(/^[^a-z0-9]+/, "")
    .slice(0, 63)
    .replace(/[^a-z0-9]+$/, "");
}
