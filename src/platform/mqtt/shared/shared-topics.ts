/**
 * The topics on a broker that the whole fleet shares. Receiver and sender each have their own topic level, spelled as
 * in their certificates, because a broker's access list can compare only whole levels.
 */
import type { VoterChannel, VoterId } from "#replication/ports.ts";
import { nodeOfUser, nodeUser } from "../../pki/certificate-names.ts";
import { isVoterChannel, voterChannelNames } from "../topics.ts";

export type SharedTopic =
  | { readonly plane: "voter"; readonly channel: VoterChannel; readonly to: VoterId; readonly from: VoterId }
  | {
      readonly plane: "node";
      readonly to: string;
      readonly from: string;
      readonly direction: "up" | "down";
      readonly kind: string;
    }
  /** The retained announcement of a node, as a voter or as a board. */
  | { readonly plane: "here"; readonly node: string; readonly part: HerePart };

export type HerePart = "voter" | "board";

const suffixPattern = /^[0-9a-f]{8}$/;

/** Builds the topic between two voters. Each voter id is split into its node and its suffix. */
export function sharedVoterTopic(fleet: string, channel: VoterChannel, to: VoterId, from: VoterId): string {
  const one = splitVoterId(to);
  const other = splitVoterId(from);
  return `${topicPrefix(fleet)}/${channel}/${nodeUser(one.node)}/${nodeUser(other.node)}/${one.disk}/${other.disk}`;
}

/** Builds the topic for messages between a board and its home voter. */
export function sharedNodeTopic(
  fleet: string,
  names: { readonly to: string; readonly from: string },
  direction: "up" | "down",
  kind: string,
): string {
  return `${topicPrefix(fleet)}/node/${nodeUser(names.to)}/${nodeUser(names.from)}/${direction}/${kind}`;
}

/** Builds the topic of a node's retained announcement. */
export function announcementTopic(fleet: string, node: string, part: HerePart): string {
  return `${topicPrefix(fleet)}/here/${nodeUser(node)}/${part}`;
}

/** A voter's subscriptions: messages of other voters to its id, reports of its boards, and all announcements. */
export function voterFilters(fleet: string, id: VoterId): readonly string[] {
  const { node, disk } = splitVoterId(id);
  const me = nodeUser(node);
  const voters = voterChannelNames.map((channel) => `${topicPrefix(fleet)}/${channel}/${me}/+/${disk}/+`);
  return [...voters, `${topicPrefix(fleet)}/node/${me}/+/up/+`, `${topicPrefix(fleet)}/here/+/+`];
}

/** A board's subscriptions: messages of its home voter, and the announcements of voters. */
export function boardFilters(fleet: string, node: string): readonly string[] {
  return [`${topicPrefix(fleet)}/node/${nodeUser(node)}/+/down/+`, `${topicPrefix(fleet)}/here/+/voter`];
}

/** Parses a topic; undefined if it is unknown or belongs to another fleet. */
export function parseSharedTopic(fleet: string, name: string): SharedTopic | undefined {
  const prefix = `${topicPrefix(fleet)}/`;
  if (!name.startsWith(prefix)) return undefined;
  const [plane = "", first = "", second = "", third = "", fourth = "", ...rest] = name.slice(prefix.length).split("/");
  if (rest.length > 0) return undefined;
  const node = nodeOfUser(first);
  if (plane === "here") {
    if (third !== "" || node === undefined || (second !== "voter" && second !== "board")) return undefined;
    return { plane, node, part: second };
  }
  const from = nodeOfUser(second);
  if (node === undefined || from === undefined || fourth === "") return undefined;
  if (plane === "node") {
    return third === "up" || third === "down" ? { plane, to: node, from, direction: third, kind: fourth } : undefined;
  }
  if (!isVoterChannel(plane) || !suffixPattern.test(third) || !suffixPattern.test(fourth)) return undefined;
  return { plane: "voter", channel: plane, to: `${node}.${third}` as VoterId, from: `${from}.${fourth}` as VoterId };
}

function splitVoterId(id: VoterId): { readonly node: string; readonly disk: string } {
  const dot = id.lastIndexOf(".");
  return { node: id.slice(0, dot), disk: id.slice(dot + 1) };
}

function topicPrefix(fleet: string): string {
  return `bramble/${fleet}/v1`;
}
