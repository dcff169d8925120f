/** This board's first-hand observations of one other board. No board passes on what a third one has said. */
import type { Clock } from "#lib/clock.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Entry, Question, Reply } from "./messages.ts";
import type { SiteNetwork } from "./ports.ts";
import { firstSilenceMs, hungSilenceMs, presentMs, probeAfterMs, silenceMs } from "./timing.ts";

const never = Number.NEGATIVE_INFINITY;

export class Neighbour {
  readonly #name: string;
  readonly #clock: Clock;
  readonly #network: SiteNetwork;
  readonly #onNews: () => void;
  #question: Question | undefined;
  #reply: Reply | undefined;
  #isAsked = false;
  #isProbed = false;
  #heardAtMs = never;
  #silentAtMs: number;
  /** When the kernel last answered a probe, if no message has arrived since. */
  #probedAtMs = never;
  /** When this board sent its last question, unless a newer one could not be sent. */
  askedAtMs = never;
  /** When this board sent the last question that got a reply. */
  repliedToMs = never;
  /** When this board sent the last question with the outcome `refused`. */
  refusedAtMs = never;

  /** `onNews` is called when a message differs from the one before. */
  constructor(name: string, clock: Clock, network: SiteNetwork, onNews: () => void) {
    this.#name = name;
    this.#clock = clock;
    this.#network = network;
    this.#onNews = onNews;
    this.#silentAtMs = clock.monotonicMs() + firstSilenceMs;
  }

  /** Whether a message has arrived within the last seconds. */
  get isPresent(): boolean {
    return this.#clock.monotonicMs() - this.#heardAtMs < presentMs;
  }

  /** Whether the board or its kernel has answered within the last seconds. */
  get isSeen(): boolean {
    return this.isPresent || this.#clock.monotonicMs() - this.#probedAtMs < presentMs;
  }

  /** Whether no message has arrived for so long that any lease based on this board's replies has ended. */
  get isSilent(): boolean {
    return this.#clock.monotonicMs() >= this.#silentAtMs;
  }

  /** Whether the board is dead or cut off, and so cannot still be running the pod under a lease. */
  isGone(podUid: string): boolean {
    if (!this.isSilent) return false;
    const endedPods = this.#question?.endedPods;
    if (endedPods?.includes(podUid) === true) return true;
    // A process that has announced its end cannot stop the pod any more, just like one that hangs.
    const announcedAtMs = endedPods === undefined ? never : this.#heardAtMs;
    return this.#clock.monotonicMs() - Math.max(this.#probedAtMs, announcedAtMs) >= hungSilenceMs;
  }

  /** Returns the pod's entry in the board's last question. */
  findInQuestion(podUid: string): Entry | undefined {
    return this.#question?.entries.find((entry) => entry.podUid === podUid);
  }

  /** Returns the pod's entry in the board's last reply. */
  findInReply(podUid: string): Entry | undefined {
    return this.#reply?.entries.find((entry) => entry.podUid === podUid);
  }

  /** Counts the silence from now, because the other board may have sent messages that this one could not get. */
  restartSilence(): void {
    this.#silentAtMs = Math.max(this.#silentAtMs, this.#clock.monotonicMs() + silenceMs);
  }

  /** Does the same if the messages have stopped while this board has no link to a LAN. */
  restartSilenceWithoutLan(): void {
    if (!this.isPresent && !this.#network.hasLan()) this.restartSilence();
  }

  receive(question: Question): void {
    const last = this.#question;
    this.#recordMessage();
    if (last?.session === question.session && last.number >= question.number) return;
    this.#question = question;
    if (!sameJson(last?.entries, question.entries)) this.#onNews();
  }

  /** Sends a question, unless the last one is still open. */
  ask(question: Question): void {
    const askedAtMs = this.#clock.monotonicMs();
    this.askedAtMs = this.#isAsked ? never : askedAtMs;
    if (this.#isAsked) return;
    this.#isAsked = true;
    this.#network.ask(this.#name, question, (outcome) => {
      this.#isAsked = false;
      if (outcome === "refused") this.refusedAtMs = askedAtMs;
      if (typeof outcome === "string") return;
      const isNews = !this.isPresent || !sameJson(this.#reply, outcome);
      this.#recordMessage();
      this.#reply = outcome;
      this.repliedToMs = askedAtMs;
      if (isNews) this.#onNews();
    });
  }

  /** Probes the board's kernel if its messages have stopped. */
  probeIfQuiet(): void {
    const heardAtMs = this.#heardAtMs;
    if (this.#isProbed || this.#clock.monotonicMs() - heardAtMs < probeAfterMs) return;
    this.#isProbed = true;
    this.#network.probe(this.#name, (hasAnswered) => {
      this.#isProbed = false;
      if (hasAnswered && this.#heardAtMs === heardAtMs) this.#probedAtMs = this.#clock.monotonicMs();
    });
  }

  #recordMessage(): void {
    this.#heardAtMs = this.#clock.monotonicMs();
    this.#silentAtMs = this.#heardAtMs + silenceMs;
    this.#probedAtMs = never;
  }
}
