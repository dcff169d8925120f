/** The scheduler and the controllers of a voter that is measured. Its boards exist as Nodes only. */

import { leaderIdentity } from "#api/leader-identity.ts";
import type { ApiServer } from "#apiserver/api-server.ts";
import { ApiClient } from "#client/api-client.ts";
import type { Environment } from "#client/controller.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { epochMs } from "#lib/dates.ts";
import { offlineLeader } from "#test/support/offline-leader.ts";

export class LeaderWork {
  readonly #apiServer: ApiServer;
  readonly #environment: Environment;
  readonly #caPem: string;
  #ending = new AbortController();
  #ended: Promise<void> = Promise.resolve();

  constructor(apiServer: ApiServer, environment: Environment, caPem: string) {
    this.#apiServer = apiServer;
    this.#environment = environment;
    this.#caPem = caPem;
  }

  /** `onBug` is called if the work ends by itself. */
  start(term: number, onBug: (error: unknown) => void): void {
    const client = new ApiClient(this.#apiServer.asTransport(leaderIdentity, term));
    const context = { ...this.#environment, client, informers: new SharedInformers(client, this.#environment) };
    const { controllers, scheduler } = offlineLeader(context, {
      caPem: this.#caPem,
      apiServers: { current: () => ({ addresses: ["127.0.0.1"], port: 6443 }), onChange: () => {} },
      timeMs: () => epochMs(this.#environment.clock.now()),
    });
    this.#ending = new AbortController();
    this.#ended = runControllers(context, [...controllers, scheduler], this.#ending.signal);
    this.#ended.catch(onBug);
  }

  async stop(): Promise<void> {
    this.#ending.abort(new Error("the work of the leader is not measured now"));
    await this.#ended;
  }
}
