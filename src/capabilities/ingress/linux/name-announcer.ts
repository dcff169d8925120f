/** Announces the `.local` hosts of a board's Ingresses on each of its LANs. Loaded with the first such host. */
import { hostname, networkInterfaces } from "node:os";
import { lacksNetwork } from "#api/rules/scheduling/board-taints.ts";
import { hashName } from "#lib/hash-name.ts";
import type { BoardPartContext } from "#platform/board/board-part.ts";
import { boardsOfSlice } from "#platform/board/read-slice.ts";
import { lanLinks } from "#platform/host/network/own-address.ts";
import { ClaimPace } from "#platform/lan/claim-pace.ts";
import { HostResponder } from "#platform/lan/host-responder.ts";
import { createLanOpener } from "#platform/lan/lan-socket.ts";
import { mdnsServiceName } from "#platform/lan/voter-records.ts";
import { type BoardOnLan, listBoardNames, planHosts, planTurnMs } from "../board/announced-hosts.ts";
import type { IngressView } from "../board/ingress-view.ts";
import { readTakenNames, takenNamesAnnotation } from "../contract/local-names.ts";

/** The most names on the Node. The others show when these are mended. */
const reportedMax = 32;

export class NameAnnouncer {
  readonly #context: BoardPartContext;
  readonly #view: IngressView;
  readonly #onSettled: () => void;
  /** By the board's address on each LAN. */
  readonly #responders = new Map<string, HostResponder>();
  /** By the same addresses. They outlast the responders, which close with their last name. */
  readonly #paces = new Map<string, ClaimPace>();
  #boards: ReturnType<typeof boardsOfSlice> = [];
  #reported: string | undefined;

  /** `onSettled` asks for another call of `update`. */
  constructor(context: BoardPartContext, view: IngressView, onSettled: () => void) {
    this.#context = context;
    this.#view = view;
    this.#onSettled = onSettled;
  }

  /** `ports` are those on which the proxy listens. Rejects if the port of multicast DNS cannot be shared. */
  async update(ports: readonly number[]): Promise<void> {
    const { board, desired, node: self } = this.#context;
    const { node, localSites } = this.#view;
    this.#boards = boardsOfSlice(desired.slice.value.objects);
    const ofBoards = listBoardNames([hostname(), self, ...this.#boards.map((each) => each.node)]);
    const reachesPods = node === undefined || !lacksNetwork(node);
    const sites = reachesPods ? localSites.filter(({ name }) => !ofBoards.has(name)) : [];
    const served = {
      hasHttp: ports.includes(board.ingressPorts.http),
      hasHttps: ports.includes(board.ingressPorts.https),
    };
    const lans = sites.length === 0 ? [] : lanLinks(networkInterfaces());
    for (const [address, responder] of this.#responders) {
      if (lans.some((lan) => lan.address === address)) continue;
      responder.setHosts([]);
      responder.close();
      this.#responders.delete(address);
    }
    for (const lan of lans) (await this.#openResponder(lan))?.setHosts(planHosts(sites, served, lan));
    this.#reportTakenNames(localSites.map(({ name }) => name).filter((name) => ofBoards.has(name)));
  }

  /** Withdraws no name, because the proxy goes on serving. */
  stop(): void {
    for (const responder of this.#responders.values()) responder.close();
  }

  async #openResponder({ address, prefix }: BoardOnLan): Promise<HostResponder | undefined> {
    const { board, clock, random, node, isConnected } = this.#context;
    const pace = this.#paces.getOrInsertComputed(address, () => new ClaimPace(clock));
    const responder =
      this.#responders.get(address) ??
      (await HostResponder.open(createLanOpener(address, { reachesOwnBoard: true }), {
        clock,
        random,
        prefix,
        pace,
        fleet: hashName(mdnsServiceName({ fleet: board.identity.fleet, caPem: board.credentials.current.caPem })),
        turnMs: () => planTurnMs(node, this.#boards, prefix, isConnected.value),
        isOfFleet: (other) =>
          this.#isBoard(other) || this.#view.localSites.some(({ sharedAddress }) => sharedAddress === other),
        onSettled: this.#onSettled,
      }));
    if (responder !== undefined) this.#responders.set(address, responder);
    return responder;
  }

  #reportTakenNames(ofBoards: readonly string[]): void {
    const shown = readTakenNames(this.#view.node);
    const ofDevices = [...this.#responders.values()]
      .flatMap(({ states }) => states)
      // A name that is still being probed keeps its report, so that a restart writes nothing.
      .filter(([name, state]) =>
        state.kind === "new" ? shown.includes(name) : state.kind === "taken" && !this.#isBoard(state.by),
      )
      .map(([name]) => name);
    const names = [...new Set([...ofBoards, ...ofDevices])].sort().slice(0, reportedMax).join(",");
    if (names === (this.#reported ?? shown.join(","))) return;
    this.#reported = names;
    this.#context.reporter.node.annotate({ [takenNamesAnnotation]: names });
  }

  /** A name that Avahi publishes for a board leads to the site all the same. */
  #isBoard(address: string): boolean {
    return this.#boards.some((board) => board.address === address);
  }
}
