/** What people and the weather do to a busy fleet: rollouts, readers that are killed, and a link that is cut. */
import { setTimeout as pause } from "node:timers/promises";
import { connectAsync } from "mqtt";
import { z } from "zod";
import { messageOf } from "#lib/errors.ts";
import type { Lab } from "#test/lab/lab.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { HttpsClient, type HttpsTarget } from "./https-client.ts";
import { podsPath } from "./pod-shape.ts";

const readingMs = 45_000;
const cutMs = 20_000;
const podListSchema = z.object({ items: z.array(z.object({ metadata: z.object({ name: z.string() }) })) });

export class ChurnUsers implements Disposable {
  readonly #lab: Lab;
  readonly #voter: HttpsTarget;
  readonly #client: HttpsClient;

  constructor(lab: Lab, voter: HttpsTarget) {
    this.#lab = lab;
    this.#voter = voter;
    this.#client = new HttpsClient(voter);
  }

  /** Does all that is due in this minute. Never rejects: on a busy machine a request may fail, and the run goes on. */
  async act(minute: number): Promise<void> {
    const boards = this.#lab.record.boards.map(({ name }) => name);
    const actions = [
      this.#client.size("GET", "/dashboard/"),
      this.#readTopics(),
      ...(minute > 1 ? boards.map((board) => this.#followLog(board)) : []),
      ...(minute % 3 === 0 ? boards.map((board) => this.#rollOut(board, minute)) : []),
      ...(minute % 6 === 5 ? [this.#cutLink("b2")] : []),
    ];
    for (const outcome of await Promise.allSettled(actions))
      if (outcome.status === "rejected") console.error(`minute ${minute}: ${messageOf(outcome.reason)}`);
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }

  async #rollOut(board: string, minute: number): Promise<void> {
    const path = `/apis/apps/v1/namespaces/default/deployments/web-${board}`;
    const patch = { spec: { template: { metadata: { annotations: { minute: `${minute}` } } } } };
    await this.#client.size("PATCH", path, JSON.stringify(patch), "application/merge-patch+json");
  }

  async #followLog(board: string): Promise<void> {
    const list = await this.#client.text("GET", `${podsPath}?labelSelector=app%3Dtalk-${board}`);
    const [pod] = podListSchema.parse(JSON.parse(list)).items;
    const log = await this.#client.lines(`${podsPath}/${pod?.metadata.name}/log?follow=true&tailLines=10`, () => {});
    await pause(readingMs);
    log.close();
  }

  async #readTopics(): Promise<void> {
    const { ca, cert, key } = this.#voter;
    const url = `mqtts://${boardNamed(this.#lab.record, "b1").address}:8884`;
    const reader = await connectAsync(url, { ca, cert, key, reconnectPeriod: 0 }, false);
    reader.on("error", () => {});
    await reader.subscribeAsync(`bramble/${this.#lab.record.name}/telemetry/v1/#`);
    await pause(readingMs);
    reader.end(true);
  }

  async #cutLink(board: string): Promise<void> {
    await pause(cutMs);
    await this.#lab.unplug(board);
    await pause(cutMs);
    await this.#lab.plug(board);
  }
}
