/** The services that a board's network shares with its other parts. */
import { defineFeed, defineLatest, defineService } from "#lib/parts/part-service.ts";
import type { BoardNetwork } from "./board-network.ts";
import type { DnsRoute } from "./render/rule-table.ts";

export const networkService = defineService<Pick<BoardNetwork, "podNetwork" | "traffic" | "greetPeers">>("network");

/** Boards that do not answer packets through the tunnel. */
export const unreachableFeed = defineLatest<ReadonlySet<string>>("unreachable boards", new Set());

/** The kernel's packet rules have changed, perhaps Bramble's own. */
export const rulesChangedFeed = defineFeed<void>("changed packet rules");

/** Where queries to the fleet's name server must go. */
export const dnsRouteFeed = defineLatest<DnsRoute | undefined>("DNS route", undefined);
