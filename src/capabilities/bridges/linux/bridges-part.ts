/** Starts the board's MqttBridges once its slice has one, or an earlier process has left data of one. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import {
  agentExtensionList,
  bridgeDestinationFeed,
  bridgeFiguresService,
  metricSourcesList,
  streamServersList,
} from "#agent/agent-services.ts";
import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import { volumeAccessService } from "#capabilities/volumes/contract/volume-access.ts";
import { endsWithin } from "#lib/clock.ts";
import { Lazy } from "#lib/lazy.ts";
import { definePart } from "#platform/board/board-part.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { hostNetworkNames } from "../board/host-network-names.ts";
import { bridgeOrderKind, deletedBridgeKind, isBridgeId, readBacklogOrder } from "../contract/bridge-order.ts";
import type { BoardBridges } from "./board-bridges.ts";

/** The longest time that a container waits for the brokers of its namespace; it may not use them at all. */
const brokerWaitMsMax = 5_000;

export const bridgesPart = definePart({
  name: "bridges",
  needs: { volumes: volumeAccessService, destinations: bridgeDestinationFeed },
  gives: {
    extension: agentExtensionList,
    measure: bridgeFiguresService,
    metrics: metricSourcesList,
    streams: streamServersList,
  },
  start(context) {
    const { node, board, desired, services, clock, onError } = context;
    const directory = join(board.directory.path, "bridges");
    const hasData = existsSync(directory) && readdirSync(directory).some(isBridgeId);
    let bridges: BoardBridges | undefined;
    let work: Lazy<BoardBridges> | undefined;

    function extension(agent: ExtensionHost): AgentExtension {
      let arePodsKnown = false;
      work = new Lazy(async () => {
        const { BoardBridges } = await import("./board-bridges.ts");
        const trash = services.volumes.directories;
        bridges = new BoardBridges({
          ...context,
          agent,
          destinations: services.destinations,
          directory,
          trash,
          arePodsKnown: () => arePodsKnown,
        });
        bridges.wake();
        return bridges;
      });
      return {
        ...hostNetworkNames(agent.context),
        async prepareContainer({ pod }) {
          const isOwn = ({ kind, metadata }: SliceObject) =>
            kind === bridgeOrderKind && metadata.namespace === pod.metadata.namespace;
          const started = desired.slice.value.objects.some(isOwn) ? work?.started : undefined;
          // A program that publishes once and ends must find the broker. The bridges report their own failures.
          const listening = started?.then((each) => each.reconcileNow()).catch(() => {});
          if (listening !== undefined) await endsWithin(clock, brokerWaitMsMax, listening);
          return undefined;
        },
        sliceChanged() {
          const { objects, view } = desired.slice.value;
          const hasBridge = objects.some(({ kind }) => kind === bridgeOrderKind || kind === deletedBridgeKind);
          if (hasData || hasBridge || readBacklogOrder(view.node(node)) !== undefined) work?.start(onError);
          bridges?.wake();
        },
        engineReady() {
          arePodsKnown = true;
          bridges?.wake();
        },
      };
    }

    const listRunning = () => bridges?.running ?? [];
    // The part starts before the pods' part and so stops after it: pods can publish until they have ended.
    return {
      extension,
      measure: () => bridges?.monitor.measure() ?? [],
      metrics: () => bridges?.monitor.buildMetrics() ?? [],
      streams: {
        bridgeMessages: async (...given) =>
          (await import("./monitor/serve-watch.ts")).serveWatch({ ...context, listRunning }, ...given),
      },
      stop: () => work?.stop(),
    };
  },
});
