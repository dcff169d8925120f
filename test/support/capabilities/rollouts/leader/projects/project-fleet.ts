/** A Project `shop` on the small fleet of the rollouts' tests, whose boards fail images by their names. */

import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { serviceOfPod } from "#capabilities/rollouts/contract/projects/board-copies.ts";
import { appliedAnnotation } from "#capabilities/rollouts/contract/projects/membership.ts";
import { projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { imageOf, RolloutFleet } from "../stages/rollout-fleet.ts";

export const shop = { name: "shop", namespace: "default" };

/** The image of each service. */
type Images = Readonly<Record<string, string>>;

export class ProjectFleet {
  readonly base: RolloutFleet;
  readonly small: RolloutFleet["small"];

  constructor(base: RolloutFleet) {
    this.base = base;
    this.small = base.small;
  }

  static async start(): Promise<ProjectFleet> {
    return new ProjectFleet(await RolloutFleet.start("DaemonSet"));
  }

  async apply(images: Images, annotations: Images = {}): Promise<void> {
    await this.applyProject(images, annotations);
    await this.applyServices(images);
  }

  async applyProject(images: Images, annotations: Images = {}): Promise<void> {
    const { client } = this.small;
    const spec = { services: Object.entries(images).map(([name, digest]) => ({ kind: "DaemonSet", name, digest })) };
    const project = { apiVersion: "bramble.io/v1", kind: "Project", metadata: { ...shop, annotations }, spec };
    if (await client.find(projectResource, shop)) await client.mergePatch(projectResource, shop, project);
    else await client.create(projectResource, projectResource.schema.parse(project));
  }

  async applyServices(images: Images): Promise<void> {
    const { client } = this.small;
    for (const [name, image] of Object.entries(images)) {
      const labels = { app: name };
      const metadata = {
        ...shop,
        name,
        labels: { [composeProjectLabel]: shop.name },
        annotations: { [appliedAnnotation]: image },
      };
      const spec = {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [{ name, image }] } },
      };
      const set = { apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec };
      if (await client.find(daemonSetResource, metadata)) await client.mergePatch(daemonSetResource, metadata, set);
      else await client.create(daemonSetResource, daemonSetResource.schema.parse(set));
    }
  }

  /** Such as `db=v1 till=v2`, for `b1` to `b4`. */
  async boards(): Promise<string[]> {
    const pods = await this.base.pods();
    const describe = (board: string) =>
      pods.filter(({ spec }) => spec.nodeName === board).map((pod) => `${serviceOfPod(pod)}=${imageOf(pod)}`);
    return Array.from(this.small.boards.keys(), (board) => describe(board).sort().join(" "));
  }

  /** Waits until the boards run these. One text stands for all boards. */
  runs(...wanted: readonly string[]): Promise<void> {
    return this.small.until(`it runs ${wanted}`, async () =>
      (await this.boards()).every((each, index) => each === (wanted[index] ?? wanted[0])),
    );
  }

  async uidsOf(service: string): Promise<unknown[]> {
    return (await this.base.pods())
      .filter((pod) => serviceOfPod(pod) === service)
      .map(({ metadata }) => metadata.uid)
      .sort();
  }

  project() {
    return this.small.client.get(projectResource, shop);
  }

  async revisions() {
    const { items } = await this.small.client.list(controllerRevisionResource);
    return items
      .filter(({ metadata }) => metadata.ownerReferences?.[0]?.kind === "Project")
      .sort((one, other) => one.revision - other.revision);
  }

  async status() {
    return (await this.small.client.find(rolloutStateResource, { ...shop, name: "project.shop" }))?.status;
  }

  is(phase: string): Promise<void> {
    return this.small.until(`it is ${phase}`, async () => (await this.status())?.phase === phase);
  }
}
