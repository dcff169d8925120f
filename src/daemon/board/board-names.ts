/**
 * Starts name resolution on a board: its name server, the rules that direct queries there, and the resolver settings of
 * pods.
 */
import type { NameResolution } from "../../agent/pod/pod-files.ts";
import type { PodNetwork } from "../../agent/ports.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Logger } from "../../lib/logger.ts";
import { otherHolder } from "../../names/address-claim.ts";
import { forwardersOf } from "../../names/forwarders.ts";
import type { BoardNetwork } from "../../network/board-network.ts";
import { gatewayOf } from "../../network/render/links.ts";
import { readBoardResolvers, watchBoardResolvers } from "../../platform/host/network/board-resolvers.ts";
import { startNames } from "../../platform/names/start-names.ts";
import type { ServiceConsumer } from "./board-services.ts";

/** A pod waits no longer for names: it may need none. */
const firstAnswerMs = 5_000;

export interface BoardNamesOptions {
  /** Prefixes whose addresses have names: of pods and of Services. */
  readonly prefixes: readonly string[];
  /** At which pods find the name server. */
  readonly dnsAddress: string;
  readonly network: Pick<BoardNetwork, "routeDnsTo" | "podNetwork">;
  readonly clock: Clock;
  readonly log: Logger;
  readonly onResolution: (resolution: NameResolution) => void;
}

export interface BoardNames extends ServiceConsumer {
  readonly resolution: NameResolution;
  /** Pods get their network once names are answered, so that a first process finds what it looks for. */
  readonly podNetwork: PodNetwork;
  /** The prefix of this board's pods. */
  setPodCidr(podCidr: string | undefined): void;
  /** Leaves the name server running. */
  stop(): Promise<void>;
}

export async function startBoardNames(options: BoardNamesOptions): Promise<BoardNames> {
  const { prefixes, dnsAddress, network, clock, log, onResolution } = options;
  let resolvers = await readBoardResolvers();
  let podCidr: string | undefined;
  let isTrusted = false;
  let holder: string | undefined;
  let isSettled = false;
  const settled = Promise.withResolvers<void>();
  const settle = () => {
    isSettled = true;
    settled.resolve();
  };
  const resolution = (): NameResolution => ({
    clusterDns: isTrusted && holder === undefined ? dnsAddress : undefined,
    boardResolvConf: resolvers.forPods,
  });
  const names = await startNames({
    prefixes,
    address: dnsAddress,
    clock,
    log,
    onServer(listener) {
      network.routeDnsTo({ address: dnsAddress, listener });
      settle();
    },
    onTrust(next) {
      isTrusted = next;
      if (!isTrusted) settle();
      onResolution(resolution());
    },
  });
  const show = () => {
    if (podCidr === undefined || holder !== undefined) return;
    const { address } = gatewayOf(podCidr);
    const forwarders = forwardersOf(resolvers.own, [dnsAddress, address], new Map(resolvers.interfaces));
    names.setSettings({ address, clients: podCidr, forwarders });
  };
  const endWatch = watchBoardResolvers(resolvers, clock, (next) => {
    resolvers = next;
    onResolution(resolution());
    show();
  });
  return {
    name: "names",
    get resolution() {
      return resolution();
    },
    podNetwork: {
      ...network.podNetwork,
      async attach(pod) {
        if (!isSettled) clock.after(firstAnswerMs, settle);
        await settled.promise;
        return network.podNetwork.attach(pod);
      },
    },
    update(change) {
      const before = holder;
      holder = otherHolder(change, holder, dnsAddress);
      if (holder !== before) {
        if (holder !== undefined) {
          settle();
          log.warn("pods cannot resolve the names of Services: another Service has the name server's address", {
            service: holder,
            address: dnsAddress,
          });
        }
        onResolution(resolution());
        show();
      }
      names.update(change);
    },
    setPodCidr(next) {
      if (next === podCidr) return;
      podCidr = next;
      show();
    },
    async stop() {
      endWatch();
      await names.stop();
    },
  };
}
