/**
 * What people do to applications, in fleets of two releases. kubectl asks b2, whose release is not the leader's.
 *
 * @module-tag long
 */
import { describe } from "vitest";
import { applicationSessions as sessions } from "./application-sessions.ts";
import { earlierReleases, systemsOfMixedFleets as systems } from "./earlier-releases.ts";
import { playSessions } from "./play-sessions.ts";

describe.each(earlierReleases)("with release $release", ({ commit }) => {
  describe("as the leader", () => {
    playSessions(`test-led-by-${commit}`, sessions, { systems, builds: { b1: commit, b3: commit } });
  });

  describe("as the followers", () => {
    const builds = { b2: commit, b3: commit };
    playSessions(`test-leads-${commit}`, sessions, { systems, builds, transcriptsOf: commit });
  });
});
