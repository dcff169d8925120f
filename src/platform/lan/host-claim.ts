/**
 * One board's claim to one host name on one LAN. All boards of a fleet hold the name together: each waits for its turn,
 * and answers only if no other has. The claim yields to every other device, also to one that comes later.
 */
import type { Clock } from "#lib/clock.ts";
import type { Random } from "#lib/random.ts";
import type { ClaimPace } from "./claim-pace.ts";
import {
  encodeGoodbye,
  encodeHost,
  encodeOneShotAnswer,
  encodeProbe,
  type Host,
  type HostPacket,
  type HostQuestion,
  type HostRecord,
  ttlSeconds,
} from "./host-records.ts";
import { type Lan, mdnsPort, type Peer } from "./lan-socket.ts";

/** RFC 6762 §8.1. */
const probeCount = 3;
const probeEveryMs = 250;
/** The least time between two multicasts of a record (§6). */
const repeatMs = 1_000;
/** A taken name is probed again after this time, and up to a tenth more, so that two fleets do not meet again. */
const retryMs = 60_000;

export interface ClaimContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly lan: Pick<Lan, "send">;
  readonly pace: ClaimPace;
  /** A DNS label that identifies the fleet. */
  readonly fleet: string;
  /** How long this board leaves a question to the boards before it. */
  turnMs(): number;
  /** Whether a board of the fleet may announce this address, on any LAN. */
  isOfFleet(address: string): boolean;
  /** Called when the name is won, or found to be taken. */
  onSettled(): void;
}

export type ClaimState =
  | { readonly kind: "new" | "held" }
  /** `by` is the address that the other device gives the name. */
  | { readonly kind: "taken"; readonly by: string };

export class HostClaim {
  readonly host: Host;
  readonly #context: ClaimContext;
  #state: ClaimState = { kind: "new" };
  /** The name's last multicast, by any board of the fleet. */
  #last = { address: "", atMs: Number.NEGATIVE_INFINITY };
  /** Whether a client may have this board's answer in its cache. */
  #hasAnswered = false;
  #cancelStep: () => void;
  #cancelAnswer: (() => void) | undefined;

  constructor(host: Host, context: ClaimContext) {
    this.host = host;
    this.#context = context;
    this.#cancelStep = this.#probeAfter(probeEveryMs * context.random.next());
  }

  get state(): ClaimState {
    return this.#state;
  }

  /** Ends the claim, and leaves the address in the clients' caches. */
  stop(): void {
    this.#cancelStep();
    this.#dropAnswer();
    this.#state = { kind: "new" };
  }

  /** Ends the claim, and takes the address out of the clients' caches (§10.1). */
  withdraw(): void {
    this.stop();
    const { lan, pace, fleet } = this.#context;
    if (this.#hasAnswered && pace.admitGoodbye()) lan.send(encodeGoodbye(this.host, fleet));
    this.#hasAnswered = false;
  }

  hear(packet: HostPacket, sender: Peer): void {
    const isOwnName = ({ name }: { readonly name: string }) => name === this.host.name;
    const answers = packet.answers.filter((record) => isOwnName(record) && record.ttlSeconds > 0);
    const proposals = packet.proposals.filter(isOwnName);
    const question = packet.questions.find(isOwnName);
    if (sender.port !== mdnsPort) {
      if (!packet.isResponse && question !== undefined) this.#answerOneShot(packet.id, question, sender);
    } else if (packet.isResponse) this.#hearAnswers(answers, packet.fleet, sender);
    else if (proposals.length > 0) this.#hearProbe(proposals, packet.fleet, sender);
    else if (question !== undefined) this.#hearQuestion(question, answers, sender);
  }

  #probeAfter(delayMs: number): () => void {
    return this.#context.pace.schedule(this.host.group ?? "", delayMs, () => this.#probe(probeCount));
  }

  #probe(left: number): void {
    const { clock, lan, fleet, onSettled } = this.#context;
    if (left > 0) {
      this.#cancelStep = clock.after(probeEveryMs, () => this.#probe(left - 1));
      lan.send(encodeProbe(this.host, fleet));
      return;
    }
    this.#state = { kind: "held" };
    // Announce twice, since multicast is easily lost (§8.3).
    this.#answerInTurn();
    this.#cancelStep = clock.after(2 * repeatMs, () => this.#answerInTurn());
    onSettled();
  }

  #hearAnswers(answers: readonly HostRecord[], fleet: string | undefined, sender: Peer): void {
    if (answers.length === 0) return;
    if (fleet !== this.#context.fleet) this.#yieldTo(answers, sender);
    else {
      this.#last = { address: answers[0]?.address ?? "", atMs: this.#context.clock.monotonicMs() };
      this.#dropAnswer();
    }
  }

  #hearProbe(proposals: readonly HostRecord[], fleet: string | undefined, sender: Peer): void {
    if (fleet === this.#context.fleet) return;
    // Another fleet yields as readily as this one, so the earlier of the two defends the name.
    if (fleet !== undefined && this.#state.kind === "held") {
      if (this.#sinceLastMs >= probeEveryMs) this.#multicast();
    } else this.#yieldTo(proposals, sender);
  }

  #yieldTo(records: readonly HostRecord[], sender: Peer): void {
    // A reflector repeats the records of the fleet's boards on other LANs, but without the fleet's mark.
    const foreign = records.filter(
      ({ address }) => address === undefined || address === sender.address || !this.#context.isOfFleet(address),
    );
    if (foreign.length === 0) return;
    const by = foreign.find(({ address }) => address !== undefined)?.address ?? sender.address;
    // The same address is no conflict: a relay or a board's Avahi may repeat it.
    if (by === this.host.address) return;
    const { random, onSettled } = this.#context;
    const isNews = this.#state.kind !== "taken" || this.#state.by !== by;
    this.withdraw();
    this.#state = { kind: "taken", by };
    this.#cancelStep = this.#probeAfter(retryMs * (1 + random.next() / 10));
    if (isNews) onSettled();
  }

  #hearQuestion({ asked, wantsUnicast }: HostQuestion, known: readonly HostRecord[], sender: Peer): void {
    const isFresh = (record: HostRecord) =>
      record.address === this.#last.address && record.ttlSeconds >= ttlSeconds / 2;
    if (asked.type === "A" && known.some(isFresh)) return;
    // After a quarter of the TTL, a multicast also refreshes the other clients (§5.4).
    if (wantsUnicast && this.#sinceLastMs < (ttlSeconds * 1_000) / 4)
      this.#sendInTurn(encodeHost(this.host, this.#context.fleet), sender);
    else this.#answerInTurn();
  }

  #answerOneShot(id: number, { asked }: HostQuestion, sender: Peer): void {
    this.#sendInTurn(encodeOneShotAnswer(id, asked, this.host.address), sender);
  }

  /** Boards do not hear each other's unicasts, so all send theirs. The client takes the first. */
  #sendInTurn(packet: Buffer, to: Peer): void {
    const { clock, lan, turnMs } = this.#context;
    clock.after(turnMs(), () => {
      if (this.#state.kind === "held") lan.send(packet, to);
    });
  }

  #answerInTurn(): void {
    if (this.#state.kind !== "held") return;
    const { clock, turnMs } = this.#context;
    this.#cancelAnswer ??= clock.after(Math.max(repeatMs - this.#sinceLastMs, 0) + turnMs(), () => this.#multicast());
  }

  #multicast(): void {
    const { clock, lan, fleet } = this.#context;
    this.#dropAnswer();
    this.#last = { address: this.host.address, atMs: clock.monotonicMs() };
    this.#hasAnswered = true;
    lan.send(encodeHost(this.host, fleet));
  }

  #dropAnswer(): void {
    this.#cancelAnswer?.();
    this.#cancelAnswer = undefined;
  }

  get #sinceLastMs(): number {
    return this.#context.clock.monotonicMs() - this.#last.atMs;
  }
}
