/** Makes this board answer ARP requests for the LAN addresses of Services, once a Service has one. */

import { networkInterfaces } from "node:os";
import { podsService } from "#agent/agent-services.ts";
import { lacksNetwork } from "#api/rules/scheduling/board-taints.ts";
import type { BoardService, BoardServiceChange } from "#api/services/board-service.ts";
import { messageOf } from "#lib/errors.ts";
import { includesAddress } from "#lib/ipv4.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import type { AddressHolder } from "#network/lan-addresses/address-holder.ts";
import { type LanAddress, type LanLink, planLanAddresses } from "#network/lan-addresses/plan.ts";
import type { Advertisements, Answerer } from "#network/lan-addresses/ports.ts";
import { type BoardPartContext, definePart } from "#platform/board/board-part.ts";
import { boardsOfSlice } from "#platform/board/read-slice.ts";
import { lanLinks } from "#platform/host/network/own-address.ts";
import { hasPromiscuousRadios } from "#platform/host/network/promiscuous-radios.ts";

/** The interval between checks of the addresses. Each check also notices a changed network interface. */
const checkEveryMs = 10_000;
/** By then, the kernel has removed every address that only an earlier process wanted. */
const leftoverMs = 120_000;
/** Kubernetes' label for nodes that do not serve load balancers. */
const excludedLabel = "node.kubernetes.io/exclude-from-external-load-balancers";

const notAnswered: Fault = {
  reason: "AddressNotAnswered",
  message: "the board cannot answer ARP requests for the LAN addresses of Services",
  remedy: "see bramble doctor on the board",
  condition: "Degraded",
};

export const lanAddressesPart = definePart({
  name: "lan-addresses",
  startsBefore: [podsService],
  start: (context) => new LanAddresses(context),
});

class LanAddresses {
  readonly #context: BoardPartContext;
  readonly #services = new Map<string, BoardService>();
  readonly #loop: PartLoop;
  /** The Services that were reported because their fixed address is on none of this board's LANs. */
  readonly #outsideLan = new WeakSet<BoardService>();
  readonly #cancelTidying: (() => void) | undefined;
  #holder: AddressHolder | undefined;
  #advertisements: Advertisements | undefined;

  constructor(context: BoardPartContext) {
    this.#context = context;
    this.#loop = new PartLoop(
      { name: "lan-addresses", failure: notAnswered, reconcile: () => this.#reconcile() },
      context,
    );
    context.desired.services.subscribe((change) => this.#servicesChanged(change));
    context.desired.slice.subscribe(() => this.#services.size > 0 && this.#loop.wake());
    // The last Service with an address may have been deleted while bramble was down.
    if (hasPromiscuousRadios()) this.#cancelTidying = context.clock.after(leftoverMs, () => this.#loop.wake());
  }

  async stop(): Promise<void> {
    this.#cancelTidying?.();
    await this.#loop.stop();
    await this.#holder?.stop();
    this.#advertisements?.close();
  }

  #servicesChanged({ upserts, removes }: BoardServiceChange): void {
    const before = this.#services.size;
    for (const key of removes) this.#services.delete(key);
    for (const service of upserts) {
      const key = `${service.namespace}/${service.name}`;
      if (service.lan === undefined) this.#services.delete(key);
      else this.#services.set(key, service);
    }
    if (before + this.#services.size > 0) this.#loop.wake();
  }

  async #reconcile(): Promise<Outcome> {
    if (this.#services.size > 0 || hasPromiscuousRadios()) this.#holder ??= await this.#openAddressHolder();
    const { node: self, desired } = this.#context;
    const { objects, view } = desired.slice.value;
    const own = view.node(self);
    const mayAnswer = own === undefined || (own.metadata.labels?.[excludedLabel] === undefined && !lacksNetwork(own));
    const lan = { self, mayAnswer, links: lanLinks(networkInterfaces()), boards: boardsOfSlice(objects) };
    this.#holder?.update(planLanAddresses(this.#services.values(), lan));
    this.#reportAddressesOutsideLan(lan.links);
    return { againMs: this.#services.size > 0 ? checkEveryMs : undefined };
  }

  async #openAddressHolder(): Promise<AddressHolder> {
    const { node, reporter, clock, log, health } = this.#context;
    try {
      const [{ AddressHolder }, { createLanAnswers }, { openAdvertisements }] = await Promise.all([
        import("#network/lan-addresses/address-holder.ts"),
        import("#platform/host/network/lan-answers.ts"),
        import("#platform/lan/advertisement-socket.ts"),
      ]);
      const lan = await createLanAnswers();
      this.#advertisements ??= await openAdvertisements((from, holds) =>
        this.#holder?.handleAdvertisement(from, holds),
      );
      return await AddressHolder.open({
        node,
        lan,
        advertisements: this.#advertisements,
        clock,
        log,
        health,
        onHeld: (address) => this.#reportAddressHeld(address),
        onTaken: (address, by) => this.#reportAddressInUse(address, by),
      });
    } catch (error) {
      for (const { namespace, name, lan } of this.#services.values()) {
        const subject = { kind: "Service", namespace, name, uid: lan?.serviceUid ?? "" };
        const message = `${node} cannot answer for ${lan?.address}: ${messageOf(error)}`;
        reporter.events.recordForSubject(subject, "Warning", notAnswered.reason, message);
      }
      throw error;
    }
  }

  /** Reports fixed addresses of this board's pods for which it cannot answer, because they belong to another LAN. */
  #reportAddressesOutsideLan(links: readonly LanLink[]): void {
    const { node, reporter } = this.#context;
    for (const service of this.#services.values()) {
      const { namespace, name, lan, fixedAddresses, endpoints } = service;
      if (lan === undefined || fixedAddresses === undefined || !endpoints.some(({ isLocal }) => isLocal)) continue;
      if (this.#outsideLan.has(service) || links.some(({ prefix }) => includesAddress(prefix, lan.address))) continue;
      this.#outsideLan.add(service);
      reporter.events.recordForSubject(
        { kind: "Service", namespace, name, uid: lan.serviceUid },
        "Warning",
        notAnswered.reason,
        `${node} runs the pod but cannot answer for ${lan.address}, because it has no address in that network: give it one, or run the pod on a board of that network`,
      );
    }
  }

  /** Records that this board now holds an address. The event uses MetalLB's reason, which tools recognize. */
  #reportAddressHeld({ address, service }: LanAddress): void {
    const { node, reporter, log } = this.#context;
    log.info("this board now answers ARP requests for a Service's address", { address, service: service.name });
    reporter.events.recordForSubject(
      { kind: "Service", ...service },
      "Normal",
      "nodeAssigned",
      `${node} answers for ${address}`,
    );
  }

  #reportAddressInUse({ address, service, successors }: LanAddress, { hardwareAddress, isBoard }: Answerer): void {
    // Only the first board in line reports the conflict, to avoid duplicate events.
    if (isBoard || successors[0] !== this.#context.node) return;
    this.#context.reporter.events.recordForSubject(
      { kind: "Service", ...service },
      "Warning",
      "AddressInUse",
      `another machine (${hardwareAddress}) already answers for ${address}: give that machine another address, or keep Services from using ${address}`,
    );
  }
}
