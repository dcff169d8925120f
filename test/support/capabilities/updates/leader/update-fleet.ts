/** A small fleet whose leader looks for newer images at a registry on loopback. Its looks have a clock of their own. */
import { vi } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podSchema } from "#api/kinds/pod.ts";
import type { RegistryAccess } from "#capabilities/images/contract/registry-reader.ts";
import { registryReader } from "#capabilities/images/linux/registry-reader.ts";
import { registryRepository } from "#capabilities/images/linux/registry-repository.ts";
import { imageUpdateResource } from "#capabilities/updates/contract/image-update.ts";
import { isLookPending } from "#capabilities/updates/contract/newer-image.ts";
import { updatesLeader } from "#capabilities/updates/leader/updates-leader.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { file, makeImage } from "#test/support/capabilities/images/board/made-image.ts";
import { TestRegistry } from "#test/support/capabilities/images/board/test-registry.ts";
import { plainNetwork } from "#test/support/capabilities/images/board/test-site.ts";
import { imageOf, RolloutFleet, web } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";

const place = { ...web, name: "daemonset.web" };
const crashed = {
  name: "main",
  image: "",
  imageID: "",
  ready: false,
  restartCount: 2,
  state: { waiting: { reason: "CrashLoopBackOff", message: "back-off" } },
  lastState: { terminated: { exitCode: 3 } },
};
const unfetched = {
  ...crashed,
  restartCount: 0,
  state: { waiting: { reason: "ErrImagePull", message: "no such host" } },
  lastState: {},
};

export class UpdateFleet implements AsyncDisposable {
  readonly rollouts: RolloutFleet;
  readonly registry: TestRegistry;
  readonly tags: string[] = [];
  /** The digests of builds whose containers crash. */
  readonly broken = new Set<string>();
  /** The digests of builds that boards cannot download. */
  readonly unfetchable = new Set<string>();
  /** The dates that `push` gives to the builds of these tags. */
  readonly dates = new Map<string, string>();
  /** One entry for each look at a registry. */
  readonly looks: RegistryAccess[] = [];
  readonly clock = new VirtualClock();
  isRegistryAway = false;
  isListRefused = false;
  isClockTrusted = true;
  #openRequests = 0;
  #term = new AbortController();
  #led: Promise<unknown> = Promise.resolve();

  private constructor(rollouts: RolloutFleet, registry: TestRegistry) {
    this.rollouts = rollouts;
    this.registry = registry;
  }

  /** Four boards: `b4` is arm64, the others are amd64. */
  static async start(): Promise<UpdateFleet> {
    const fleet = new UpdateFleet(await RolloutFleet.start("DaemonSet"), await TestRegistry.start());
    for (const name of fleet.rollouts.small.boards.keys()) await fleet.prepareBoard(name);
    fleet.registry.intercept = ({ url = "" }, response) => {
      const { pathname, searchParams } = new URL(url, "http://registry.invalid");
      if (fleet.isRegistryAway) return Boolean(response.writeHead(403).end());
      if (!pathname.endsWith("/tags/list")) return false;
      if (fleet.isListRefused) return Boolean(response.writeHead(403).end());
      const from = fleet.tags.indexOf(searchParams.get("last") ?? "") + 1;
      const tags = fleet.tags.slice(from, from + 1_000);
      // The link names another host and path, which the leader must ignore.
      const link = `<http://registry.invalid/elsewhere?n=1000&last=${tags.at(-1)}>; rel="next"`;
      response.writeHead(200, from + tags.length < fleet.tags.length ? { link } : {}).end(JSON.stringify({ tags }));
      return true;
    };
    await fleet.changeLeader();
    return fleet;
  }

  get client() {
    return this.rollouts.small.client;
  }

  async prepareBoard(name: string): Promise<void> {
    const board = this.rollouts.small.boards.get(name);
    if (board === undefined) throw new Error(`there is no board ${name}`);
    board.statusOf = (pod) => {
      const digest = imageOf(podSchema.parse(pod)).split("@")[1] ?? "";
      if (this.unfetchable.has(digest)) return { containerStatuses: [unfetched] };
      return this.broken.has(digest) ? { containerStatuses: [crashed] } : undefined;
    };
    const nodeInfo = { architecture: name === "b4" ? "arm64" : "amd64" };
    await this.client.mergePatchStatus(nodeResource, { name }, { status: { nodeInfo } });
  }

  async changeLeader(): Promise<void> {
    this.#term.abort(new Error("another voter leads"));
    await this.#led;
    this.#term = new AbortController();
    const { client, clock } = this;
    const environment = { ...this.rollouts.small.environment, clock };
    const context = { ...environment, client, informers: new SharedInformers(client, environment) };
    const timeMs = () => (this.isClockTrusted ? Date.UTC(2027, 0) + clock.monotonicMs() : undefined);
    const { controllers } = updatesLeader({ ...context, timeMs }, async (access) => {
      this.looks.push(access);
      const reader = registryReader(registryRepository(access.image, () => [], { mirrors: new Map() }, plainNetwork));
      return {
        listTags: (...question) => this.#trackRequest(reader.listTags(...question)),
        find: (...question) => this.#trackRequest(reader.find(...question)),
        readCreatedMs: (...question) => this.#trackRequest(reader.readCreatedMs(...question)),
        readBuilds: (...question) => this.#trackRequest(reader.readBuilds(...question)),
      };
    });
    this.#led = runControllers(context, controllers, this.#term.signal);
  }

  nameImage(tag: string): string {
    return `${this.registry.host}/farm/app:${tag}`;
  }

  /** Returns the build's digest. */
  async push(tag: string, content = tag, architectures = ["amd64", "arm64"]): Promise<string> {
    const image = await makeImage([[file("version", content)]], architectures, 1, undefined, this.dates.get(tag));
    this.registry.put(tag, image);
    if (!this.tags.includes(tag)) this.tags.push(tag);
    return image.root.digest;
  }

  /** Lets both clocks run until the condition holds. */
  async waitUntil(condition: () => Promise<boolean>): Promise<void> {
    const step = async () => {
      this.clock.advance(500);
      await this.rollouts.small.pass(500);
      return condition();
    };
    await vi.waitUntil(step, { timeout: 90_000, interval: 1 });
  }

  /** Advances the clock of the looks in steps of 10 minutes, and lets each look end. */
  async passHours(hours: number): Promise<void> {
    for (let step = 0; step < hours * 6; step += 1) {
      this.clock.advance(600_000);
      await this.rollouts.small.pass(60);
      await vi.waitUntil(() => this.#openRequests === 0, { timeout: 90_000 });
    }
  }

  async #trackRequest<T>(request: Promise<T>): Promise<T> {
    this.#openRequests += 1;
    try {
      return await request;
    } finally {
      this.#openRequests -= 1;
    }
  }

  async lookNow(): Promise<void> {
    await this.waitUntil(async () => (await this.findState())?.status.inputs !== undefined);
    const lookRequest = ((await this.findState())?.spec.lookRequest ?? 0) + 1;
    await this.client.mergePatch(imageUpdateResource, place, { spec: { lookRequest } });
    await this.waitUntil(async () => !isLookPending(await this.client.get(imageUpdateResource, place)));
  }

  findState() {
    return this.client.find(imageUpdateResource, place);
  }

  async readContainer() {
    return (await this.findState())?.status.containers?.[0];
  }

  /** Returns lines such as `1.2.4 Waiting`. */
  async listNewer(): Promise<readonly string[]> {
    return (await this.readContainer())?.newer?.map(({ tag, state }) => `${tag} ${state}`) ?? [];
  }

  async readImage(): Promise<string> {
    return (await this.client.get(daemonSetResource, web)).spec.template.spec.containers[0]?.image ?? "";
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#term.abort(new Error("the test is over"));
    await this.#led;
    await this.rollouts.small.stop();
    this.registry[Symbol.dispose]();
  }
}
