/** The services that only the daemon's own parts share. */

import { defineLatest, defineService } from "#lib/parts/part-service.ts";
import type { HomeVoter } from "#platform/board/board-part.ts";
import type { VoterNames } from "#platform/host/voter-names.ts";
import type { VoterMembership } from "../voter/voter-membership.ts";

export const membershipService = defineService<VoterMembership>("membership");

/** The addresses of the voters' MQTT control brokers. */
export const votersFeed = defineLatest<readonly string[]>("voters", []);

/** Possible addresses of voters, found by searching the LAN. */
export const votersOnLanFeed = defineLatest<readonly string[]>("voters on the LAN", []);

/** Further names of the voters' control brokers, which may lead to them from other networks. */
export const namedVotersFeed = defineLatest<readonly string[]>("named voters", []);

/** The content of the board's file of voters' names. It is saved after each change. */
export const voterNamesFeed = defineLatest<VoterNames>("voter names", { announced: [] });

/** The home voter and the address that leads to it, if the board reaches no voter at the voter's own address. */
export const detourFeed = defineLatest<HomeVoter | undefined>("detour", undefined);

/** The original board's address, if this board is a clone. */
export const originalFeed = defineLatest<string | undefined>("original board", undefined);
