/** The fleet with two namespaces, and with a voter's history and all its checks for problems. */
import { readHistory } from "#capabilities/history/contract/read-history.ts";
import { createSender } from "#client/reply.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { telemetryExtensions } from "#daemon/lists/telemetry.ts";
import { openVoterHistory, type VoterHistory } from "#daemon/lists/voter-history.ts";
import { assert } from "#lib/assert.ts";
import { silentLogger } from "#lib/logger.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { startTwoNamespaces } from "#test/support/two-namespaces.ts";

const ignore = () => {};

export async function startRecordedNamespaces() {
  const stopping = new AbortController();
  const { signal } = stopping;
  let history: VoterHistory | undefined;
  const namespaces = await startTwoNamespaces({
    addPlugins(store, clock) {
      history = openVoterHistory(store, { clock, log: silentLogger }, signal);
      return history.apiPlugins;
    },
  });
  assert(history !== undefined, "the API server has asked for its plugins");
  const { fleet } = namespaces;
  const { client, environment, test } = fleet;
  const informers = new SharedInformers(client, environment);
  const telemetry = new Telemetry(
    {
      ...environment,
      self: test.store.self,
      fleet: "home",
      version: "test",
      client,
      informers,
      boards: { onTelemetry: ignore, onWill: ignore, onArrival: ignore, onPresence: ignore, connected: new Set() },
      voters: { sendToOthers: ignore, onMessage: ignore, onEnded: ignore },
      onFactsChange: () => ignore,
      extensions: [...telemetryExtensions, ...history.extensions],
      facts: () => ({ leadership: { term: 1 }, voters: [] }),
    },
    signal,
  );
  void informers.run(signal);
  const pass = (seconds: number) => passTime(test.clock, seconds * 1000, 500);
  await pass(1);
  const leader = {
    boardStreams: { open: () => Promise.reject(new Error("no board is asked")) },
    ownApi: { address: "10.99.0.1", port: 6443, serverNames: [] },
    clientAs: () => client,
    fail(error: unknown) {
      throw error;
    },
  };
  telemetry.startLeaderWork(leader, signal);
  const everything = { since: { seconds: 1e9 }, limit: 1e6 };
  return {
    ...namespaces,
    pass,
    readEntries: async () => (await readHistory(createSender(client.transport), everything)).entries,
    async [Symbol.asyncDispose]() {
      stopping.abort(new Error("the test is over"));
      await fleet.stop();
    },
  };
}
