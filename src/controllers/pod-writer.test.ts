import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { ApiError } from "#api/api-error.ts";
import type { ApiReply, ApiRequest, ApiTransport } from "#api/exchange.ts";
import { podResource } from "#api/kinds/pod.ts";
import { ApiClient } from "#client/api-client.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { makeReplicaSet } from "#test/support/client/objects.ts";
import { podFromTemplate } from "./pod-from-template.ts";
import { PodWriter } from "./pod-writer.ts";

const set = makeReplicaSet("web");
const items = (count: number) => Array.from({ length: count }, () => set.spec.template);
const podOf = (template: typeof set.spec.template, name: string) => podFromTemplate(set, template, name);

describe("creating pods", () => {
  let server: TestApi;
  let client: ApiClient;
  let writer: PodWriter;
  let following: Promise<void>;
  let ending: AbortController;
  /** What becomes of requests that create pods. */
  let handle: (request: ApiRequest) => Promise<ApiReply>;
  let direct: ApiTransport;
  let attempts: string[];

  beforeEach(async () => {
    server = await TestApi.open();
    attempts = [];
    direct = server.api.asTransport(administrator);
    handle = (request) => direct.request(request);
    const transport: ApiTransport = {
      ...direct,
      async request(request, signal) {
        if (request.method !== "POST" || !request.path.endsWith("/pods")) return direct.request(request, signal);
        attempts.push(podResource.schema.parse(request.body).metadata.name);
        return handle(request);
      },
    };
    const environment = { clock: systemClock, random: seededRandom(1), log: silentLogger };
    client = new ApiClient(transport);
    const informers = new SharedInformers(client, environment);
    informers.for(podResource);
    const context = { ...environment, client, informers };
    ending = new AbortController();
    following = informers.run(ending.signal);
    await informers.whenSynced(ending.signal);
    writer = new PodWriter(context, new EventRecorder(context, "test"));
  });
  afterEach(async () => {
    ending.abort();
    await following;
  });

  const podNames = async () => (await client.list(podResource)).items.map(({ metadata }) => metadata.name).sort();
  const refuse = (error: ApiError) => async (): Promise<ApiReply> => ({ status: error.code, body: error.toStatus() });

  it("creates no pod twice when one that was given up is there after all", async () => {
    const late: ApiRequest[] = [];
    handle = async (request) => {
      late.push(request);
      return refuse(ApiError.timeout("no answer in time"))();
    };
    await expect(writer.create(set, items(1), podOf, ending.signal)).rejects.toThrow("no answer in time");
    handle = async (request) => {
      for (const each of late.splice(0)) await direct.request(each);
      return direct.request(request);
    };
    await writer.create(set, items(1), podOf, ending.signal);
    expect(await podNames()).toEqual([attempts[0]]);
  });

  it("gives a pod another name where somebody else has it", async () => {
    handle = refuse(ApiError.timeout("no answer in time"));
    await expect(writer.create(set, items(1), podOf, ending.signal)).rejects.toThrow();
    const [taken = ""] = attempts;
    handle = async (request) => {
      const body = { metadata: { name: taken }, spec: set.spec.template.spec };
      await direct.request({ ...request, body });
      return direct.request(request);
    };
    await writer.create(set, items(1), podOf, ending.signal);
    expect(await podNames()).toEqual([taken, attempts.at(-1)].sort());
    expect(attempts.at(-1)).not.toBe(taken);
  });

  it("begins with one pod after a refusal, and tries its name again", async () => {
    handle = refuse(ApiError.forbidden(podResource, "x", "not today"));
    await expect(writer.create(set, items(20), podOf, ending.signal)).rejects.toThrow("not today");
    const first = attempts.splice(0);
    await expect(writer.create(set, items(20), podOf, ending.signal, { isCautious: true })).rejects.toThrow();
    expect(attempts).toHaveLength(1);
    expect(first).toContain(attempts[0]);
  });

  it("cuts long names as the API does", async () => {
    const long = makeReplicaSet("a".repeat(80));
    await writer.create(long, items(1), (template, name) => podFromTemplate(long, template, name), ending.signal);
    expect((await podNames())[0]).toMatch(/^a{58}[a-z0-9]{5}$/);
  });
});
