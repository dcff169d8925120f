import { streamServersList } from "#agent/agent-services.ts";
import { defaultServiceCidr } from "#api/services/service-range.ts";
import { Lazy } from "#lib/lazy.ts";
import { definePart } from "#platform/board/board-part.ts";

export const remoteAccessPart = definePart({
  name: "remote-access",
  gives: { streams: streamServersList },
  start({ board, node, address, reporter, clock, log }) {
    const connections = new Lazy(async () => {
      const { BoardConnections } = await import("./board-connections.ts");
      const { podCidr, serviceCidr = defaultServiceCidr } = board.identity;
      return new BoardConnections({
        node,
        address,
        settings: board.remoteAccess,
        fleetRanges: [podCidr, serviceCidr],
        recordEvent: (message) => reporter.events.recordForSubject(reporter.ownNode, "Normal", "RemoteAccess", message),
        clock,
        log,
      });
    });
    return {
      streams: { remoteAccess: async (...given) => (await connections.get()).serve(...given) },
      stop: () => connections.stop(),
    };
  },
});
