import type { PresenceChannel } from "#boards/presence/presence-reporter.ts";
import type { ReplicatedStore, VoterId, VoterTransport } from "#replication/ports.ts";
import type { VoterLinks } from "./voter-links.ts";

/** Sends presence messages to the leader, outside Raft. On the leader itself they are delivered directly. */
export class VoterPresence implements PresenceChannel {
  readonly #self: VoterId;
  readonly #transport: VoterTransport;
  readonly #store: Pick<ReplicatedStore, "leadership" | "members">;
  readonly others: PresenceChannel["others"];
  readonly #handlers: ((from: string, payload: Uint8Array) => void)[] = [];

  constructor(
    self: VoterId,
    { transport, repeatsTo }: Pick<VoterLinks, "transport" | "repeatsTo">,
    store: Pick<ReplicatedStore, "leadership" | "members">,
  ) {
    this.#self = self;
    this.#transport = transport;
    this.#store = store;
    const ids = () => store.members.flatMap(({ id }) => (id === self ? [] : [id]));
    const probe = async (id: string) => (await transport.probe?.(id as VoterId)) === true;
    this.others = repeatsTo === undefined ? undefined : { ids, repeats: repeatsTo, probe };
    transport.onMessage((from, channel, payload) => {
      if (channel === "presence" && store.members.some(({ id }) => id === from)) this.#deliver(from, payload);
    });
  }

  sendToLeader(payload: Uint8Array): void {
    const { leadership } = this.#store;
    if (leadership.role === "leader") this.#deliver(this.#self, payload);
    else if (leadership.leader !== undefined) this.#transport.send(leadership.leader.id, "presence", payload);
  }

  onMessage(handler: (from: string, payload: Uint8Array) => void): void {
    this.#handlers.push(handler);
  }

  #deliver(from: VoterId, payload: Uint8Array): void {
    for (const handler of this.#handlers) handler(from, payload);
  }
}
