import { messageOf } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import type { LanAddress } from "./plan.ts";
import type { LanAnswers } from "./ports.ts";

export interface AnsweredAddressesOptions extends PartContext {
  readonly lan: LanAnswers;
}

type AddressOnLink = Pick<LanAddress, "address" | "link">;

const renewEveryMs = 30_000;

/** The addresses for which this board's kernel answers on the LAN. Renews them, because the kernel forgets them otherwise. */
export class AnsweredAddresses {
  readonly #options: AnsweredAddressesOptions;
  readonly #loop: PartLoop;
  readonly #answered: Set<string>;
  #wanted: readonly AddressOnLink[] = [];
  #renewAtMs = 0;
  /** The links that listen for the addresses; undefined if they must be checked. */
  #listening: readonly string[] | undefined;

  private constructor(options: AnsweredAddressesOptions, answered: readonly string[]) {
    this.#options = options;
    this.#answered = new Set(answered);
    const failure: Fault = {
      reason: "AddressNotAnswered",
      message: "the board cannot update the LAN addresses of Services for which it answers ARP requests",
      remedy: "see bramble doctor on the board",
      condition: "Degraded",
    };
    this.#loop = new PartLoop(
      { name: "lan-answers", failure, retryMsMax: 4_000, reconcile: () => this.#reconcile() },
      options,
    );
  }

  /** Creates the instance, starting with the addresses that the previous process left in the kernel. */
  static async open(options: AnsweredAddressesOptions): Promise<AnsweredAddresses> {
    return new AnsweredAddresses(options, await options.lan.held());
  }

  has(address: string): boolean {
    return this.#answered.has(address);
  }

  /** Answers for exactly these addresses from now on. Never throws: failures are retried. */
  setAddresses(addresses: readonly AddressOnLink[]): void {
    this.#wanted = addresses;
    this.#loop.wake();
  }

  /** Announces to the LAN that this board now has the address. */
  announce({ address, link }: AddressOnLink): void {
    this.#options.lan.announce(address, link).catch((error: unknown) => {
      this.#options.log.warn("cannot announce a Service's address, so clients may need minutes to find it", {
        address,
        cause: messageOf(error),
      });
    });
  }

  /** Stops renewing the addresses, but does not remove them. */
  stop(): Promise<void> {
    return this.#loop.stop();
  }

  async #reconcile(): Promise<Outcome> {
    const { lan, clock } = this.#options;
    const wanted = this.#wanted;
    const names = new Set(wanted.map(({ address }) => address));
    const extra = Array.from(this.#answered.difference(names));
    if (extra.length > 0) await lan.release(extra);
    for (const address of extra) this.#answered.delete(address);
    this.#cutOlderFlows(extra);
    const fresh = wanted.filter(({ address }) => !this.#answered.has(address));
    if (fresh.length > 0 || (names.size > 0 && clock.monotonicMs() >= this.#renewAtMs)) {
      const added = await lan.hold(Array.from(names));
      const restored = added.filter((address) => this.#answered.has(address));
      this.#cutOlderFlows([...fresh.map(({ address }) => address), ...restored]);
      this.#renewAtMs = clock.monotonicMs() + renewEveryMs;
      // A driver that was loaded again has forgotten it.
      this.#listening = undefined;
    }
    for (const one of fresh) {
      this.#answered.add(one.address);
      this.announce(one);
    }
    const links = Array.from(new Set(wanted.map(({ link }) => link)));
    if (!sameJson(links, this.#listening)) await lan.listenOn(links);
    this.#listening = links;
    return { againMs: this.#answered.size === 0 ? undefined : this.#renewAtMs - clock.monotonicMs() };
  }

  /** Ends older UDP flows to these addresses in the background, so that this cannot delay a failover. */
  #cutOlderFlows(addresses: readonly string[]): void {
    if (addresses.length === 0) return;
    this.#options.lan.cutOlderFlows(addresses).catch((error: unknown) => {
      this.#options.log.warn("cannot end old UDP flows to a Service's address, so their clients may get no answer", {
        addresses: addresses.join(", "),
        cause: messageOf(error),
      });
    });
  }
}
