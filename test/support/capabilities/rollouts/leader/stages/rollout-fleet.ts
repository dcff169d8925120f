/** A small fleet whose boards fail images by their names, and a workload `web` on it. */
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { eventResource } from "#api/kinds/event.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource, podSchema } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import type { AnyResource } from "#api/resource.ts";
import { rolloutPolicyResource } from "#capabilities/rollouts/contract/rollout-policy.ts";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { rolloutStateName } from "#capabilities/rollouts/contract/rollout-state-name.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

export const kinds = { DaemonSet: daemonSetResource, Deployment: deploymentResource, StatefulSet: statefulSetResource };
export const web = { name: "web", namespace: "default" };

const container = { name: "main", image: "", imageID: "", ready: false, restartCount: 0 };
const crashed = {
  restartCount: 2,
  state: { waiting: { reason: "CrashLoopBackOff", message: "back-off" } },
  lastState: { terminated: { exitCode: 3 } },
};
const containers: Readonly<Record<string, object>> = {
  crashes: crashed,
  slow: { ...crashed, state: { running: {} } },
  unready: { state: { running: {} } },
  large: { state: { waiting: { reason: "ContainerCreating" } } },
  unreachable: {
    state: { waiting: { reason: "ErrImagePull", message: "registry.example cannot be reached from this board" } },
  },
};

export const imageOf = ({ spec }: Pod): string => spec.containers[0]?.image ?? "";

export class RolloutFleet {
  /** The boards that have ever been given each image. */
  readonly reached = new Map<string, Set<string>>();
  readonly small: SmallFleet;
  readonly resource: AnyResource;

  private constructor(small: SmallFleet, resource: AnyResource) {
    this.small = small;
    this.resource = resource;
  }

  /** Four boards; `b3` has the label `ring=canary`. An image `crashes@b2` fails only there. */
  static async start(kind: keyof typeof kinds): Promise<RolloutFleet> {
    const fleet = new RolloutFleet(await SmallFleet.start(["b1", "b2", "b3", "b4"]), kinds[kind]);
    const { small, reached } = fleet;
    for (const [name, board] of small.boards)
      board.statusOf = (object) => {
        const image = imageOf(podSchema.parse(object));
        reached.set(image, (reached.get(image) ?? new Set<string>()).add(name));
        const [fault = "", only = name] = image.split("@");
        const status = only === name ? containers[fault] : undefined;
        return status && { containerStatuses: [{ ...container, ...status }] };
      };
    await small.until(
      "the boards are Ready",
      async () => (await small.client.list(nodeResource)).items.filter(isNodeReady).length === 4,
    );
    await small.client.mergePatch(nodeResource, { name: "b3" }, { metadata: { labels: { ring: "canary" } } });
    return fleet;
  }

  async setPolicy(spec: object): Promise<void> {
    const policy = { apiVersion: "bramble.io/v1", kind: "RolloutPolicy", metadata: { name: "careful" }, spec };
    await this.small.client.create(rolloutPolicyResource, rolloutPolicyResource.schema.parse(policy));
  }

  /** Creates the workload, and returns when it has four pods. */
  async create(annotations: Readonly<Record<string, string>>, image = "v1", more: object = {}): Promise<void> {
    const { kind, schema } = this.resource;
    const labels = { app: "web" };
    const template = { metadata: { labels }, spec: { containers: [{ name: "main", image }] } };
    const spec = { selector: { matchLabels: labels }, template, ...(kind !== "DaemonSet" && { replicas: 4 }), ...more };
    await this.small.client.create(
      this.resource,
      schema.parse({ apiVersion: "apps/v1", kind, metadata: { ...web, annotations }, spec }),
    );
    await this.runs(Array(4).fill(image));
    await this.small.pass(200);
  }

  async setImage(image: string): Promise<void> {
    await this.patch({ spec: { template: { spec: { containers: [{ name: "main", image }] } } } });
    await this.small.pass(200);
  }

  async patch(patch: object): Promise<void> {
    await this.small.client.mergePatch(this.resource, web, patch);
  }

  async pods(): Promise<readonly Pod[]> {
    return (await this.small.client.list(podResource)).items.filter((pod) => !isTerminating(pod));
  }

  /** Sorted. */
  async images(): Promise<readonly string[]> {
    return (await this.pods()).map(imageOf).sort();
  }

  runs(images: readonly string[]): Promise<void> {
    return this.small.until(`it runs ${images}`, async () => `${await this.images()}` === `${images}`);
  }

  async status() {
    const name = rolloutStateName(this.resource.kind, web.name);
    return (await this.small.client.find(rolloutStateResource, { ...web, name }))?.status;
  }

  says(words: string): Promise<void> {
    return this.small.until(`it says: ${words}`, async () => (await this.status())?.message?.includes(words) === true);
  }

  is(phase: string): Promise<void> {
    return this.small.until(`it is ${phase}`, async () => (await this.status())?.phase === phase);
  }

  async events(reason: string): Promise<readonly string[]> {
    const { items } = await this.small.client.list(eventResource);
    return items.filter((event) => event.reason === reason).map(({ message = "" }) => message);
  }
}
