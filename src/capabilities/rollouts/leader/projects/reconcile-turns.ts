/** Has the DaemonSets' planner choose the turns of each Project, whose boards' copies it sees as pods. */

import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import type { BoardTurns, TurnSubject } from "#controllers/daemon-set/board-turns.ts";
import type { DaemonSetPlan } from "#controllers/daemon-set/plan.ts";
import { ProgressPace } from "#controllers/daemon-set/progress-pace.ts";
import { shortestWaitMs } from "#controllers/earliest.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import type { SuccessorChecks } from "#controllers/successors.ts";
import { sameJson } from "#lib/same-json.ts";
import { findPinsInForce } from "../../contract/pins/pins-in-force.ts";
import { listBoardCopies, readBrokenServices } from "../../contract/projects/board-copies.ts";
import { emptyProjectStatus, projectResource } from "../../contract/projects/project.ts";
import { listGlobalServices, projectAsSet } from "../../contract/projects/revisions.ts";
import { daemonSetRules, planAnnotations } from "../daemon-set/fetch-first.ts";
import { reportLeftBehind } from "../daemon-set/left-behind-condition.ts";
import type { BusyPods } from "../not-now.ts";
import { withStopQuestions } from "../not-now.ts";
import type { PinKeeper } from "../pins/pin-keeper.ts";
import type { TimedLimits } from "../stages/rollout-limits.ts";
import type { RolloutReader } from "../stages/rollout-reader.ts";
import { planBrokenServices } from "./broken-services.ts";
import { computeMemberStatus, viewMemberBoards } from "./member-status.ts";
import { isUnlabelled } from "./plan-revision.ts";
import type { ProjectGroup } from "./project-group.ts";
import type { ProjectReader } from "./project-reader.ts";
import { TurnWriter } from "./turn-writer.ts";

interface TurnTools {
  readonly turns: BoardTurns;
  readonly projects: ProjectReader;
  readonly rollouts: RolloutReader;
  readonly successors: SuccessorChecks;
  readonly keeper: PinKeeper;
  readonly busyPods: BusyPods;
}

/** A board is always asked, because it keeps the hours and may have to go back by itself. */
const keepsImages = () => false;

export function projectTurnsController(
  context: ControllerContext,
  { turns, projects, rollouts, successors, keeper, busyPods }: TurnTools,
): Controller {
  const { informers, clock } = context;
  const nodes = informers.for(nodeResource).cache;
  const accounts = informers.for(serviceAccountResource);
  const projectStatus = new StatusWriter(context, projectResource);
  const memberStatus = new StatusWriter(context, daemonSetResource);
  const memberPace = new ProgressPace();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const group = projects.read(key);
    if (group === undefined) turns.forget(key);
    const set = group && projectAsSet(group.project);
    if (group === undefined || set === undefined || group.pods.some(isUnlabelled)) return done;
    // As during `compose down`. No board is at fault for its lack of pods.
    if (group.members.size === 0 && listGlobalServices(set.spec.template).length > 0) {
      turns.forget(key);
      return projectStatus.write(group.project, emptyProjectStatus(), undefined, signal);
    }
    const current = templateHash(set);
    const limits = rollouts.limitsFor(set, () => current);
    if (limits === undefined || limits === "pending" || group.findRevision(current) === undefined) return done;
    if (group.isHeldByStop(current, limits.good)) return done;
    return takeTurns(group, set, limits, signal);
  }

  async function takeTurns(
    group: ProjectGroup,
    set: DaemonSet,
    given: TimedLimits,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const { project } = group;
    // A board saves its good pods also without a policy, because its link may drop in the middle of a turn.
    const trialOf = (version: string, isPinned: boolean) => given.trialOf(version, isPinned) ?? {};
    const limits = { ...given, trialOf };
    const broken = readBrokenServices(project);
    const copies = listBoardCopies(group.pods, broken);
    const inForce = findPinsInForce(set, copies, (version) => group.findRevision(version) !== undefined);
    const pins = new Map(
      Array.from(group.members, ([name, member]) => [name, keeper.pinsOf(member, group.owned.podsOf(member))]),
    );
    const writer = new TurnWriter(
      context,
      turns,
      { group, unchangedPods: projects.unchangedPods, pins, trialOf },
      signal,
    );
    const rules = { ...daemonSetRules(templateHash(set), limits, keepsImages, inForce), pods: copies };
    const gate = withStopQuestions(rules, set, busyPods, ({ spec }) => nodes.get(spec.nodeName ?? ""));
    const waitsMs: (number | undefined)[] = [];
    const { brokenServices, ...counts } = project.status;

    async function carryOut(plan: DaemonSetPlan) {
      const busy = await gate.findBusyPods(plan, signal);
      const free = { ...plan, remove: plan.remove.filter((copy) => !busy.has(copy)) };
      const { times } = turns;
      const members = Array.from(group.members.values(), (member) => ({
        member,
        boards: viewMemberBoards(group, member, plan, times),
      }));
      for (const { member, boards } of members)
        await pins.get(member.metadata.name)?.keep(boards, turns.podWriter, signal);
      const account = accounts.cache.get(`${set.metadata.namespace}/default`);
      await writer.annotate(planAnnotations(free, limits, account, keepsImages, writer.listArriving));
      try {
        waitsMs.push(await writer.changePods(free));
      } finally {
        for (const { member, boards } of signal.aborted ? [] : members) {
          const status = computeMemberStatus(group, member, boards, plan, times.nowMs);
          const waitMs = memberPace.waitMs(objectKey(member), member.status, status, clock.monotonicMs());
          if (waitMs === 0) await memberStatus.write(member, status, undefined, signal);
          else waitsMs.push(waitMs);
        }
      }
      for (const own of pins.values()) own.report(turns.events);
      return {};
    }

    const subject: TurnSubject = {
      set: { ...set, status: counts },
      owner: project,
      pods: gate.pods,
      gate: {
        ...gate,
        recheckMs: () => rollouts.hoursRecheckMs(limits),
        completeStatus: (status, events) =>
          reportLeftBehind(context, rollouts, { set, owner: project, pods: copies }, status, events),
      },
      templateOf: (version) => group.findRevision(version)?.template,
      check: (replacements) => writer.check(successors, replacements),
      carryOut,
      writeStatus: (status, recheckMs) =>
        projectStatus.write(project, { ...status, ...(brokenServices && { brokenServices }) }, recheckMs, signal),
    };
    const plan = await turns.plan(subject);
    if (await writer.joinUnchanged(plan)) return done;
    const { entries, working, pasts, recheckMs } = planBrokenServices(plan, broken, turns.times.nowMs);
    if (!sameJson(entries, brokenServices)) {
      turns.forgetPasts(objectKey(project), working);
      const boards = counts.boards && {
        ...counts.boards,
        broken: counts.boards.broken?.filter((board) => !working.includes(board)),
      };
      return projectStatus.write(project, { ...counts, boards, brokenServices: entries }, 0, signal);
    }
    const outcome = await turns.carryOut(
      subject,
      countUnchangedBoards(group, { ...plan, pasts }, templateHash(set)),
      signal,
    );
    const delayMs = shortestWaitMs([...waitsMs, recheckMs, outcome.kind === "after" ? outcome.delayMs : undefined]);
    return delayMs === undefined ? done : { kind: "after", delayMs };
  }

  const inNamespace = (namespace: string | undefined) =>
    projects.informer.cache
      .list()
      .filter(({ metadata }) => metadata.namespace === namespace)
      .map(objectKey);
  return defineController(context, {
    name: "project-turns",
    concurrency: 4,
    for: projectResource,
    watches: [
      ...projects.watches(turns.gatherMs),
      ...rollouts.watchesFor(projectResource.kind, projects.informer),
      turns.watchBoards(projects.informer),
      watch(accounts, ({ object }) => inNamespace(object.metadata.namespace)),
      projects.ofMembers(keeper.watch),
    ],
    reconcile,
  });
}

/** A board on which the current version changes nothing gets its label only when it is good. Nobody needs to wait for that. */
function countUnchangedBoards(group: ProjectGroup, plan: DaemonSetPlan, current: string): DaemonSetPlan {
  const unchanged = plan.boards.filter(
    ({ node, placement, away, updated, target }) =>
      placement === "run" &&
      !away &&
      updated !== undefined &&
      !target.isCurrent &&
      !target.isPinned &&
      group.listChangedOn(node, target.hash, current).length === 0,
  );
  const { updatedNumberScheduled = 0 } = plan.status;
  return { ...plan, status: { ...plan.status, updatedNumberScheduled: updatedNumberScheduled + unchanged.length } };
}
