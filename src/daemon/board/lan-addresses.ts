/** Lets this board answer for Services' addresses on its LANs, as soon as there is one. */
import { networkInterfaces } from "node:os";
import type { Agent } from "../../agent/start-agent.ts";
import type { BoardService, BoardServiceChange } from "../../api/services/board-service.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Logger } from "../../lib/logger.ts";
import { AddressHolder } from "../../network/lan-addresses/address-holder.ts";
import { type LanAddress, type LanBoard, planLanAddresses } from "../../network/lan-addresses/plan.ts";
import type { Advertisements, Answerer } from "../../network/lan-addresses/ports.ts";
import { createLanAnswers } from "../../platform/host/network/lan-answers.ts";
import { lanLinks } from "../../platform/host/network/own-address.ts";
import { openAdvertisements } from "../../platform/lan/advertisement-socket.ts";
import type { ServiceConsumer } from "./board-services.ts";

export interface LanAddressesOptions {
  /** The name of the board's own Node. */
  readonly node: string;
  readonly recordEvent: Agent["recordEvent"];
  readonly clock: Clock;
  readonly log: Logger;
}

/** Also notices a changed interface, and a program that was installed meanwhile. */
const checkEveryMs = 10_000;

export class LanAddresses implements ServiceConsumer {
  readonly name = "LAN addresses";
  readonly #options: LanAddressesOptions;
  readonly #services = new Map<string, BoardService>();
  #boards: readonly LanBoard[] = [];
  #mayAnswer = true;
  #holder: AddressHolder | undefined;
  #advertisements: Advertisements | undefined;
  #opening: Promise<void> | undefined;
  #complaint = "";
  #isStopped = false;
  #cancelCheck = () => {};

  constructor(options: LanAddressesOptions) {
    this.#options = options;
  }

  update({ upserts, removes }: BoardServiceChange): void {
    const before = this.#services.size;
    for (const key of removes) this.#services.delete(key);
    for (const service of upserts) {
      const key = `${service.namespace}/${service.name}`;
      if (service.lan === undefined) this.#services.delete(key);
      else this.#services.set(key, service);
    }
    if (before + this.#services.size > 0) this.#look();
  }

  /** Takes the addresses of all boards, and whether this one may serve load balancers. */
  setBoards(boards: readonly LanBoard[], mayAnswer: boolean): void {
    this.#boards = boards;
    this.#mayAnswer = mayAnswer;
    if (this.#services.size > 0) this.#look();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelCheck();
    await this.#opening;
    await this.#holder?.stop();
    this.#advertisements?.close();
  }

  #look(): void {
    this.#cancelCheck();
    if (this.#isStopped) return;
    if (this.#holder === undefined) {
      this.#opening ??= this.#open().finally(() => {
        this.#opening = undefined;
      });
    }
    const { node: self, clock } = this.#options;
    const view = { self, mayAnswer: this.#mayAnswer, links: lanLinks(networkInterfaces()), boards: this.#boards };
    this.#holder?.update(planLanAddresses(this.#services.values(), view));
    if (this.#services.size > 0) this.#cancelCheck = clock.after(checkEveryMs, () => this.#look());
  }

  async #open(): Promise<void> {
    const { node, recordEvent, clock, log } = this.#options;
    try {
      const lan = await createLanAnswers();
      this.#advertisements ??= await openAdvertisements((from, holds) => this.#holder?.hear(from, holds));
      this.#holder = await AddressHolder.open({
        ...{ node, lan, advertisements: this.#advertisements, clock, log },
        onHeld: (address) => this.#held(address),
        onTaken: (address, by) => this.#taken(address, by),
      });
      this.#complaint = "";
      this.#look();
    } catch (error) {
      const cause = messageOf(error);
      if (cause === this.#complaint) return;
      this.#complaint = cause;
      log.warn("this board cannot answer for the addresses of Services", { cause });
      for (const { namespace, name, lan } of this.#services.values()) {
        const subject = { kind: "Service", namespace, name, uid: lan?.serviceUid ?? "" } as const;
        recordEvent(subject, "Warning", "AddressNotAnswered", `${node} cannot answer for ${lan?.address}: ${cause}`);
      }
    }
  }

  /** With MetalLB's reason, which people and their tools know. */
  #held({ address, service }: LanAddress): void {
    const { node, recordEvent, log } = this.#options;
    log.info("this board answers for a Service's address now", { address, service: service.name });
    recordEvent({ kind: "Service", ...service }, "Normal", "nodeAssigned", `${node} answers for ${address}`);
  }

  #taken({ address, service, successors }: LanAddress, { hardwareAddress, isBoard }: Answerer): void {
    // One report is enough.
    if (isBoard || successors[0] !== this.#options.node) return;
    this.#options.recordEvent(
      { kind: "Service", ...service },
      "Warning",
      "AddressInUse",
      `another machine (${hardwareAddress}) already answers for ${address}: give that machine another address, or remove ${address} from the range`,
    );
  }
}
