/** The rules of the standby: when it asks for votes, and when it takes the pod over. A takeover is final. */
import { formatTime } from "#api/meta/time.ts";
import type { StandbySpec } from "../../contract/standby.ts";
import type { StandbyReportEntry } from "../../contract/standby-report.ts";
import type { State } from "./messages.ts";
import type { OrderedPod } from "./ports.ts";
import { countVotesNeeded, hasState, listWitnesses, type Position, type Role, type RoleContext } from "./role.ts";

export class StandbyRole implements Role {
  readonly #context: RoleContext;
  /** When the standby began to ask for votes. Witnesses may have withdrawn the votes of an earlier attempt. */
  #askingSinceMs: number | undefined;

  constructor(context: RoleContext) {
    this.#context = context;
  }

  decide(pod: OrderedPod): Position {
    const { node, records, neighbour } = this.#context;
    const order = pod.spec;
    if (records.findPending(order) === undefined) this.#advance(pod);
    const state = this.#readState(order);
    if (state === "tookOver") {
      const report = { holder: node, since: records.findStored(order)?.since };
      return { state, verdict: "run", runner: node, endpoint: pod.endpoint, report };
    }
    return {
      state: this.#askingSinceMs === undefined ? state : "asking",
      verdict: state === "unsure" ? "wait" : "stop",
      runner: order.holder,
      endpoint: neighbour(order.holder).findInReply(order.podUid)?.endpoint,
      report: state === "unsure" ? undefined : { holder: order.holder, problem: this.#findProblem(order, state) },
    };
  }

  #readState(order: StandbySpec): State {
    const record = this.#context.records.findStored(order);
    // The holder may have had an order without this standby in between, so each epoch needs a new handshake.
    if (record === undefined || (record.state === "armed" && record.epoch !== order.epoch)) return "ordered";
    return record.state;
  }

  #advance(pod: OrderedPod): void {
    const { records, neighbour, clock } = this.#context;
    const order = pod.spec;
    const state = this.#readState(order);
    const holder = neighbour(order.holder);
    const entry = holder.isPresent ? holder.findInReply(order.podUid) : undefined;
    if (state === "unsure" && entry?.isRunner === true) records.store(order, "ordered");
    if (state === "ordered" && !order.withdrawn && entry?.epoch === order.epoch && entry.state === "bound")
      records.store(order, "armed");
    if (state !== "armed" || !this.#shouldAsk(pod)) {
      this.#askingSinceMs = undefined;
      return;
    }
    this.#askingSinceMs ??= clock.monotonicMs();
    if (this.#countVotes(order, this.#askingSinceMs) >= countVotesNeeded(order))
      records.store(order, "tookOver", formatTime(clock.now()));
  }

  #shouldAsk({ spec: order, canTakeOver }: OrderedPod): boolean {
    const holder = this.#context.neighbour(order.holder);
    holder.probeIfQuiet();
    // Without witnesses, a standby whose own cable is pulled would take over, and later displace a healthy pod.
    if (countVotesNeeded(order) === 0) holder.restartSilenceWithoutLan();
    return canTakeOver && !order.withdrawn && holder.isGone(order.podUid);
  }

  #countVotes(order: StandbySpec, sinceMs: number): number {
    return listWitnesses(order)
      .map((name) => this.#context.neighbour(name))
      .filter((board) => board.repliedToMs >= sinceMs && hasState(board.findInReply(order.podUid), order, "voted"))
      .length;
  }

  #findProblem(order: StandbySpec, state: State): StandbyReportEntry["problem"] {
    const { node, neighbour } = this.#context;
    if (order.withdrawn) return undefined;
    if (state === "ordered") {
      const message = `${node} has not yet reached ${order.holder}; if this lasts, run bramble doctor on both boards`;
      return { reason: "HolderNotReached", message };
    }
    const witnesses = listWitnesses(order);
    const silent = witnesses.filter((name) => neighbour(name).isSilent);
    if (witnesses.length - silent.length >= countVotesNeeded(order)) return undefined;
    const message = `${node} would get no majority for a takeover, because it cannot reach ${silent.join(", ")}; switch the boards on, or mend the network`;
    return { reason: "NoMajority", message };
  }
}
