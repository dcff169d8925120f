import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { conditionSchema, findCondition } from "#api/meta/condition.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import {
  define,
  definitionPrefix,
  flag,
  int64,
  int64Value,
  mapList,
  mapOf,
  requiredText,
  text,
  textList,
} from "#api/meta/schema.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn, shortDuration } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { dns1035Label } from "#api/validation/names.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import type { BridgeOverview } from "#protocol/telemetry/bridge-telemetry.ts";
import { bridgeProblems, countDrops, describeLastError, describeProgress, measureAgeMs } from "./bridge-summary.ts";
import { listRouteWarnings, mqttBridgeSpecSchema, validateBridgeSpec } from "./mqtt-bridge-spec.ts";

const prefix = definitionPrefix.bramble;

/** True while all pods of the namespace can use the bridge. Otherwise its message has the cause and the remedy. */
export const readyCondition = "Ready";

const checkedDestinationSchema = define(
  `${prefix}.MqttBridgeDestination`,
  "The result of the leader's check whether a pod of the namespace could reach the destination.",
  { url: requiredText, service: text, refusal: text },
  {
    url: "The URL that was checked.",
    service: "The Service that the URL names, as `<namespace>/<name>`.",
    refusal: "The reason why the bridge must not connect.",
  },
);
export type CheckedDestination = z.infer<typeof checkedDestinationSchema>;

const parkedStatusSchema = define(
  `${prefix}.MqttBridgeParked`,
  "The messages of a board that did not get through, and are tried again.",
  { messages: int64Value, reason: z.string(), retrySeconds: int64 },
  {
    messages: "Their number.",
    reason: "The cause of the last failure, and its remedy.",
    retrySeconds: "The time from `time` until the next attempt. Absent without a connection.",
  },
);

const sessionStatusSchema = define(
  `${prefix}.MqttBridgeSession`,
  "A board's session at the destination, which holds the messages of `receive` while the board is away.",
  { keptSeconds: int64, lost: int64Value, lastLost: text },
  {
    keptSeconds: "How long the destination keeps it after a connection. MQTT 3.1.1 does not tell.",
    lost: "How often the destination no longer had it.",
    lastLost: "When the bridge last found that.",
  },
);

const boardStatusSchema = define(
  `${prefix}.MqttBridgeBoard`,
  "A bridge on one board, at its last change of state. `bramble mqtt status` shows the live figures.",
  {
    node: requiredText,
    isOffline: flag,
    problems: z.array(z.string()).default([]),
    time: z.string(),
    backlogMessages: int64Value,
    backlogBytes: int64Value,
    oldestAgeSeconds: int64,
    clearSeconds: int64,
    parked: parkedStatusSchema.optional(),
    session: sessionStatusSchema.optional(),
    dropped: mapOf(int64Value).default({}),
    lastError: text,
  },
  {
    node: "The board's name.",
    isOffline: "Set while the board is offline. It may have stored and dropped more messages since.",
    problems:
      "`Dropping`, `NearLimit`, `Failing`, `Parked` and `Waiting`, the most serious first. Empty while messages flow.",
    time: "When the board has taken these figures.",
    backlogMessages: "Messages that wait for the destination, including the parked ones.",
    backlogBytes: "Their size on the disk.",
    oldestAgeSeconds: "The age of the oldest of them at that time.",
    clearSeconds: "The estimated time from then until the backlog is through. Absent unless it shrinks.",
    parked: "The messages that did not get through, and are tried again.",
    session: "The session at the destination; only with `receive`.",
    dropped: "Lost messages since the bridge first ran on the board, by cause.",
    lastError: "The last error, with its remedy.",
  },
);
export type BridgeBoardStatus = z.infer<typeof boardStatusSchema>;

const mqttBridgeSchema = define(
  `${prefix}.MqttBridge`,
  "An MQTT broker on each board, for the pods of one namespace. It stores their messages and forwards them to another broker.",
  {
    ...typeMeta("bramble.io/v1", "MqttBridge"),
    metadata: objectMetaSchema,
    spec: mqttBridgeSpecSchema,
    status: define(
      `${prefix}.MqttBridgeStatus`,
      "The state of the bridge.",
      {
        destination: checkedDestinationSchema.optional(),
        servedBoards: textList,
        boards: mapList(boardStatusSchema, "node").optional(),
        conditions: mapList(conditionSchema, "type").optional(),
      },
      {
        destination: "Whether the bridge may connect to its destination.",
        servedBoards: "The boards that have had pods of the namespace. They get the bridge while they have a backlog.",
        boards: "The backlog, the drops and the last error on each board where the bridge runs.",
        conditions: "`Ready`: whether all pods of the namespace can use the bridge.",
      },
    ).default({}),
  },
  { spec: "The destination, and the topics that travel to it and back.", status: "The state of the bridge." },
);
export type MqttBridge = z.infer<typeof mqttBridgeSchema>;

const findReadyCondition = ({ status }: MqttBridge) => findCondition(status.conditions, readyCondition);

export function listBoardSummaries({ metadata: { namespace = "", name }, status }: MqttBridge): BridgeOverview[] {
  return (status.boards ?? []).map((board) => ({ ...board, namespace, name }));
}

/** Returns the state in one word with its explanation: the leader's finding, or else the boards' most serious problem. */
function describeBridge(bridge: MqttBridge, nowMs: number): { readonly state: string; readonly message: string } {
  const { status, reason = "Pending", message = "" } = findReadyCondition(bridge) ?? {};
  for (const problem of status === "True" ? bridgeProblems : []) {
    const board = bridge.status.boards?.find(({ problems }) => problems.includes(problem));
    if (board === undefined) continue;
    const ageSeconds = Math.floor(measureAgeMs(board, nowMs) / 1_000);
    const [note] = problem === "Parked" || problem === "Waiting" ? describeProgress(board, ageSeconds) : [];
    const text = note ?? describeLastError(board) ?? "its messages have not all left yet";
    return { state: problem, message: `${board.node}: ${text}` };
  }
  return { state: reason, message };
}

function sumOverBoards({ status: { boards = [] } }: MqttBridge, count: (board: BridgeBoardStatus) => number): string {
  return String(boards.reduce((sum, board) => sum + count(board), 0));
}

function findOldestTime({ status: { boards = [] } }: MqttBridge): string | undefined {
  const timesMs = boards.flatMap(({ time, oldestAgeSeconds }) =>
    oldestAgeSeconds === undefined ? [] : (parseTime(time) ?? Number.NaN) - oldestAgeSeconds * 1_000,
  );
  const oldestMs = Math.min(...timesMs.filter(Number.isFinite));
  return Number.isFinite(oldestMs) ? formatTime(oldestMs) : undefined;
}

function formatOldestAge({ status: { boards = [] } }: MqttBridge, nowMs: number): string {
  const agesMs = boards.flatMap(({ time, oldestAgeSeconds }) =>
    oldestAgeSeconds === undefined ? [] : oldestAgeSeconds * 1_000 + measureAgeMs({ time }, nowMs),
  );
  return agesMs.length === 0 ? "<none>" : shortDuration(Math.max(...agesMs));
}

export const mqttBridgeResource: Resource<MqttBridge> = defineResource<MqttBridge>({
  ...brambleGroup,
  kind: "MqttBridge",
  plural: "mqttbridges",
  usedBy: "boards run a broker for the pods of their namespace, and forward its messages",
  namespaced: true,
  // The bridge's Service has the same name.
  nameRule: dns1035Label,
  schema: mqttBridgeSchema,
  columns: [
    nameColumn,
    { name: "Destination", description: "Where messages go.", cell: ({ spec }) => spec.url },
    {
      name: "State",
      description: "The state, in one word.",
      cell: (bridge, nowMs) => describeBridge(bridge, nowMs).state,
    },
    {
      name: "Backlog",
      description: "The unsent messages of all boards, as last reported.",
      cell: (bridge) => sumOverBoards(bridge, ({ backlogMessages }) => backlogMessages),
    },
    {
      name: "Oldest",
      description: "The age of the oldest of them.",
      cell: formatOldestAge,
      values: { Oldest: findOldestTime },
    },
    {
      name: "Dropped",
      description: "The lost messages of all boards.",
      cell: (bridge) => sumOverBoards(bridge, countDrops),
    },
    ageColumn,
    {
      name: "Message",
      description: "The address for pods, or what to do.",
      cell: (bridge, nowMs) => describeBridge(bridge, nowMs).message,
    },
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: ({ spec }) => validateBridgeSpec(spec),
  warnings: ({ spec }) => listRouteWarnings(spec),
});
