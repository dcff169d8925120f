/** Builds and parses the topics of a fleet's control brokers. */
import type { VoterChannel } from "#replication/ports.ts";

export type ControlTopic =
  /** Between voters, on the receiver's own broker. */
  | { readonly plane: "voter"; readonly channel: VoterChannel; readonly to: string; readonly from: string }
  /** Between a board and its home voter. */
  | { readonly plane: "node"; readonly node: string; readonly direction: "up" | "down"; readonly kind: string };

const voterChannels = {
  raft: true,
  call: true,
  presence: true,
  events: true,
  stream: true,
  telemetry: true,
  tunnel: true,
} satisfies Record<VoterChannel, true>;

/** The message kind for stream frames (logs, exec and the like), in both directions. */
export const streamKind = "stream";
/** The kind of messages with a board's measurements. */
export const telemetryKind = "telemetry";
/** The message kind of empty probes. Their TCP acknowledgement shows that the board's machine is alive. */
export const probeKind = "probe";

export const voterChannelNames: readonly string[] = Object.keys(voterChannels);

export function isVoterChannel(text: string): text is VoterChannel {
  return Object.hasOwn(voterChannels, text);
}

function topicPrefix(fleet: string): string {
  return `bramble/${fleet}/v1`;
}

/** Builds the topic for messages from one voter to another. */
export function voterTopic(fleet: string, channel: VoterChannel, to: string, from: string): string {
  return `${topicPrefix(fleet)}/${channel}/${to}/${from}`;
}

/** Builds the topic for messages between a board and its home voter. */
export function nodeTopic(fleet: string, node: string, direction: "up" | "down", kind: string): string {
  return `${topicPrefix(fleet)}/node/${node}/${direction}/${kind}`;
}

/** The filter for all messages to a board. */
export function downFilter(fleet: string, node: string): string {
  return nodeTopic(fleet, node, "down", "#");
}

/** Parses a topic. Undefined for another fleet's topics, unknown ones and those with a wildcard. */
export function parseTopic(fleet: string, name: string): ControlTopic | undefined {
  if (/[+#$\0]/.test(name)) return undefined;
  const prefix = `${topicPrefix(fleet)}/`;
  if (!name.startsWith(prefix)) return undefined;
  const [head = "", second, third, fourth, ...rest] = name.slice(prefix.length).split("/");
  if (!second || !third || rest.length > 0) return undefined;
  if (head === "node") {
    if (!fourth || (third !== "up" && third !== "down")) return undefined;
    return { plane: "node", node: second, direction: third, kind: fourth };
  }
  if (fourth !== undefined || !isVoterChannel(head)) return undefined;
  return { plane: "voter", channel: head, to: second, from: third };
}
