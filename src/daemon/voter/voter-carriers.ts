/** Carries streams, measurements and boards' notes between voters, outside Raft. Messages from non-members are ignored. */
import type { VoterStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import type { VoterTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import type { VoterNoteCarrier } from "#protocol/tunnel-notes.ts";
import type { ReplicatedStore, VoterId, VoterTransport } from "#replication/ports.ts";

export function voterStreamCarrier(
  self: VoterId,
  transport: Pick<VoterTransport, "send" | "onMessage">,
  store: Pick<ReplicatedStore, "members">,
): VoterStreamCarrier {
  const idOf = (name: string) => store.members.find(({ id }) => id === name)?.id;
  return {
    get others() {
      return store.members.map(({ id }) => id).filter((id) => id !== self);
    },
    send(to, message) {
      const id = idOf(to);
      if (id !== undefined) transport.send(id, "stream", message);
    },
    onMessage(handler) {
      transport.onMessage((from, channel, payload) => {
        if (channel === "stream" && idOf(from) !== undefined) handler(from, payload);
      });
    },
  };
}

export function voterTelemetryCarrier(
  self: VoterId,
  transport: Pick<VoterTransport, "send" | "onMessage" | "onEnded">,
  store: Pick<ReplicatedStore, "members">,
): VoterTelemetryCarrier {
  return {
    sendToOthers(payload) {
      for (const { id } of store.members) if (id !== self) transport.send(id, "telemetry", payload);
    },
    onMessage(handler) {
      transport.onMessage((from, channel, payload) => {
        if (channel === "telemetry" && store.members.some(({ id }) => id === from)) handler(from, payload);
      });
    },
    onHeard: (handler) => transport.onMessage(handler),
    onEnded: (handler) => transport.onEnded(handler),
  };
}

export function voterNoteCarrier(
  self: VoterId,
  transport: Pick<VoterTransport, "send" | "onMessage">,
  store: Pick<ReplicatedStore, "members">,
): VoterNoteCarrier {
  return {
    send(payload) {
      // A learner serves no boards.
      for (const { id, role } of store.members)
        if (id !== self && role !== "learner") transport.send(id, "tunnel", payload);
    },
    onMessage(handler) {
      transport.onMessage((from, channel, payload) => {
        if (channel === "tunnel" && store.members.some(({ id }) => id === from)) handler(payload);
      });
    },
  };
}
