/** Makes each Project's revisions, has the judge follow their rollout, and undoes one that fails. */

import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { affectsPlacement, decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { shortestWaitMs } from "#controllers/earliest.ts";
import { rolloutPolicyName } from "../../contract/annotations.ts";
import { gradualPolicyName, resolvePolicy } from "../../contract/gradual-policy.ts";
import { listProjectKeys } from "../../contract/projects/membership.ts";
import { type Project, projectResource } from "../../contract/projects/project.ts";
import { projectAsSet } from "../../contract/projects/revisions.ts";
import type { RolloutSettings } from "../../contract/stages/terms.ts";
import { valuesRecord } from "../../contract/values/stamped-copies.ts";
import { RolloutJudge } from "../stages/judge.ts";
import type { RolloutSubject, RolloutTools } from "../stages/rollout-driver.ts";
import { describeTheft } from "../stages/undo.ts";
import type { ProjectGroup } from "./project-group.ts";
import type { ProjectReader } from "./project-reader.ts";
import { memberView, projectView } from "./project-view.ts";
import { planPutBack } from "./put-back.ts";
import { RevisionMaker } from "./revision-maker.ts";

/** Debounce time for pod changes, because each reconcile reads all pods of the Project. */
const gatherMs = 100;

export function projectRolloutController(tools: RolloutTools, projects: ProjectReader): Controller {
  const { context, rollouts, driver, pins, stamper } = tools;
  const nodes = context.informers.for(nodeResource);
  const sets = context.informers.for(daemonSetResource).cache;
  const deployments = context.informers.for(deploymentResource);
  const maker = new RevisionMaker(tools);
  const judges = new Map<string, RolloutJudge>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const group = projects.read(key);
    if (group === undefined) {
      judges.delete(key);
      maker.forget(key);
      return done;
    }
    const set = projectAsSet(group.project);
    const status = rollouts.findState(group.project)?.status;
    // The DaemonSets may be half put back, which must not become a revision.
    const isGoingBack =
      set !== undefined &&
      status?.phase === "Stopped" &&
      status.version === templateHash(set) &&
      mustGoBack(group, set, status.good);
    const progress =
      (await maker.adopt(group, signal)) ?? (isGoingBack ? undefined : await maker.follow(group, status, signal));
    if (progress === "written") return { kind: "after", delayMs: 0 };
    const isHeld = set === undefined || group.isHeldByStop(templateHash(set), status?.good);
    // The times of the stage begin again after the start.
    if (isHeld) judges.delete(key);
    if (set !== undefined) await maker.tidy(group, status, signal);
    const judge = isHeld ? undefined : judges.getOrInsertComputed(key, () => new RolloutJudge());
    const delayMs = shortestWaitMs([
      progress,
      set && judge && (await driver.advance(toSubject(group, set, signal), judge, signal)),
    ]);
    return delayMs === undefined ? done : { kind: "after", delayMs };
  }

  function mustGoBack(group: ProjectGroup, set: DaemonSet, good: string | undefined): boolean {
    return (
      rollouts.settingsFor(set).goesBack &&
      group.findRevision(good) !== undefined &&
      findObstacle(group, good) === undefined
    );
  }

  function findObstacle(group: ProjectGroup, good: string | undefined): string | undefined {
    const obstacles = group
      .listServices(good)
      ?.map(({ name, set, hasTemplate }) =>
        hasTemplate
          ? describeTheft(stamper.findTheft(set, set.spec.template, valuesRecord.read(set).value))
          : `the earlier template of ${name} is gone`,
      );
    return obstacles?.find(Boolean);
  }

  /** On its only board, an application has no later stage to protect, so the default policy makes nobody wait. */
  function readSettings(set: DaemonSet): RolloutSettings {
    const settings = rollouts.settingsFor(set);
    const isDefault =
      rolloutPolicyName(set) === gradualPolicyName &&
      settings.stages === resolvePolicy(gradualPolicyName, undefined)?.spec.stages;
    const hasOneBoard =
      isDefault && nodes.cache.list().filter((node) => decidePlacement(set, node) === "run").length === 1;
    return hasOneBoard ? { ...settings, stages: [{ name: "all", waitSeconds: 0 }] } : settings;
  }

  function toSubject(group: ProjectGroup, set: DaemonSet, signal: AbortSignal): RolloutSubject<Project> {
    return {
      resource: projectResource,
      owner: group.project,
      view: projectView(group, set, new Map(Array.from(nodes.cache.values(), (node) => [node.metadata.name, node]))),
      settings: readSettings(set),
      findObstacle: ({ version }) => findObstacle(group, version),
      async prepare(before, { version, good, phase }) {
        for (const [name, member] of group.members) {
          const hashIn = (of: string | undefined) => group.findService(of, name)?.hash ?? "";
          const own = { version: hashIn(version), good: hashIn(good), phase };
          await pins.sync(memberView(group, member), before && { version: hashIn(before.version) }, own, signal);
        }
      },
      async putBack({ version }, status) {
        const good = group.findRevision(version);
        if (good === undefined) return;
        const { members, project } = planPutBack(group, good, status, (name) =>
          deployments.cache.get(`${set.metadata.namespace}/${name}`),
        );
        for (const member of members) await driver.writeUndo(daemonSetResource, member, signal);
        await driver.writeUndo(projectResource, project, signal, ["f:spec"]);
      },
    };
  }

  return defineController(context, {
    name: "project-rollout",
    concurrency: 4,
    for: projectResource,
    watches: [
      ...projects.watches(() => gatherMs),
      ...rollouts.watchesFor(projectResource.kind, projects.informer),
      watch(deployments, ({ object }) => listProjectKeys(object)),
      projects.ofMembers(stamper.watchValues(() => sets.list().filter((set) => rollouts.followsProject(set)))),
      watch(nodes, (change) =>
        change.type === "updated" && !affectsPlacement(change.old, change.object) ? [] : judges.keys(),
      ),
    ],
    reconcile,
  });
}
