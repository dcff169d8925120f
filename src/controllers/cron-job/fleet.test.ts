import { afterEach, describe, expect, it } from "vitest";
import { type CronJob, cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { eventResource } from "#api/kinds/event.ts";
import { podResource } from "#api/kinds/pod.ts";
import { parseTime } from "#api/meta/time.ts";
import { seededRandom } from "#lib/random.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makeCronJob } from "#test/support/client/objects.ts";
import { buildScheduledJob, scheduledTimeMs } from "./owned-jobs.ts";

const tick = { namespace: "default", name: "tick" };
const minuteMs = 60_000;
const stepsPerMinute = 20;

describe("a CronJob of every minute", () => {
  let fleet: SmallFleet;
  afterEach(() => fleet.stop());

  const jobs = async () => (await fleet.client.list(jobResource, { namespace: "default" })).items;
  const cronJob = () => fleet.client.get(cronJobResource, tick);

  async function startWith(spec: Partial<CronJob["spec"]>, exitCode?: number): Promise<void> {
    fleet = await SmallFleet.start(["b1"]);
    for (const board of fleet.boards.values()) board.endsAtOnce = () => exitCode;
    await fleet.client.create(cronJobResource, { ...makeCronJob("tick", { spec }), metadata: tick });
  }

  /** Larger steps than those of `fleet.pass`, for hours. */
  async function passMinutes(minutes: number, onStep: () => Promise<void> = async () => {}): Promise<void> {
    for (let step = 0; step < minutes * stepsPerMinute; step += 1) {
      for (let turn = 0; turn < 10; turn += 1) {
        fleet.test.clock.advance(minuteMs / stepsPerMinute / 10);
        await new Promise((resolve) => setImmediate(resolve));
      }
      await onStep();
    }
  }

  it("keeps the last three Jobs, and says when it last ran", async () => {
    await startWith({}, 0);
    await passMinutes(6);
    expect(await jobs()).toHaveLength(3);
    const { status } = await cronJob();
    expect(status.active).toBeUndefined();
    expect(parseTime(status.lastScheduleTime ?? "")).toBeGreaterThan(fleet.test.clock.nowMs() - minuteMs);
    expect(status.lastSuccessfulTime).toBeDefined();
    const reasons = new Set((await fleet.client.list(eventResource)).items.map(({ reason }) => reason));
    for (const reason of ["SuccessfulCreate", "SawCompletedJob", "SuccessfulDelete"]) expect(reasons).toContain(reason);
  });

  it("replaces a Job that still runs", async () => {
    await startWith({ concurrencyPolicy: "Replace" });
    await passMinutes(3);
    expect(await jobs()).toHaveLength(1);
    expect((await cronJob()).status.active).toHaveLength(1);
  });

  describe("for a board that is away", () => {
    const onB2 = { nodeSelector: { "kubernetes.io/hostname": "b2" } };
    const pods = async () => (await fleet.client.list(podResource, { namespace: "default" })).items;

    /** Returns the board, whose cable is pulled. */
    async function startAway(place: object, spec: Partial<CronJob["spec"]> = {}, job: object = {}) {
      const { template } = makeCronJob("tick").spec.jobTemplate.spec;
      const placed = { ...job, template: { ...template, spec: { ...template.spec, ...place } } };
      await startWith({ ...spec, suspend: true, jobTemplate: { metadata: {}, spec: placed } }, 0);
      const board = fleet.addBoard("b2");
      board.endsAtOnce = () => 0;
      await fleet.pass(1_000);
      board.cable.unplug();
      await passMinutes(1);
      await fleet.client.mergePatch(cronJobResource, tick, { spec: { suspend: spec.suspend ?? false } });
      return board;
    }

    /** Ends three quarters into a minute, when that minute's run is skipped and the next is not due. */
    async function passUntilLate(minutes: number): Promise<void> {
      await passMinutes(minutes);
      await fleet.pass((minuteMs + 45_000 - (fleet.test.clock.nowMs() % minuteMs)) % minuteMs);
    }

    it.each([
      ["Allow", onB2],
      ["Forbid", onB2],
      ["Replace", onB2],
      ["Allow", { nodeName: "b2" }],
      ["Replace", { nodeName: "b2" }],
    ] as const)("keeps one run, counts the others, and goes on at the return: %s %j", async (policy, place) => {
      const board = await startAway(place, { concurrencyPolicy: policy });
      await passUntilLate(6);
      const [waiting, ...further] = await jobs();
      expect(further).toEqual([]);
      expect(await pods()).toHaveLength(1);
      const count = Math.floor((fleet.test.clock.nowMs() - ((waiting && scheduledTimeMs(waiting)) ?? 0)) / minuteMs);
      const because = expect.stringContaining(`the Job ${waiting?.metadata.name} `);
      expect((await cronJob()).status.skippedRuns).toMatchObject({ count, because });

      board.cable.plugInto(fleet.socket);
      await fleet.pass(12_000);
      expect(board.started).toHaveLength(1);
      await passMinutes(1);
      expect(board.started).toHaveLength(2);
      expect((await cronJob()).status.skippedRuns).toEqual({ count, lastTime: expect.any(String) });
    });

    it("leaves no pods of runs behind that have passed their deadline", async () => {
      await startAway({ nodeName: "b2" }, { failedJobsHistoryLimit: 0 }, { activeDeadlineSeconds: 20 });
      await passMinutes(5);
      expect(await pods()).toHaveLength(1);
    });

    it("replaces the waiting run when the template names another board", async () => {
      await startAway(onB2);
      await passMinutes(2);
      const template = { spec: { nodeSelector: null } };
      await fleet.client.mergePatch(cronJobResource, tick, { spec: { jobTemplate: { spec: { template } } } });
      await passUntilLate(1);
      expect(fleet.boards.get("b1")?.started).not.toEqual([]);
      expect((await cronJob()).status.active).toBeUndefined();
    });

    it("starts one run of the pile that an earlier release has made", async () => {
      const board = await startAway(onB2, { suspend: true });
      const owner = await cronJob();
      for (let ago = 30; ago > 0; ago -= 1) {
        const job = buildScheduledJob(owner, fleet.test.clock.nowMs() - ago * minuteMs);
        await fleet.client.create(jobResource, job);
      }
      await fleet.pass(5_000);
      board.cable.plugInto(fleet.socket);
      await passMinutes(1);
      expect(board.started).toHaveLength(1);
      expect(await jobs()).toHaveLength(1);
    });
  });

  it("runs once at each minute of two hours, across changes of the leader and a clock that jumps", async () => {
    // The Jobs soon go, so that none is there to remind a leader of its time.
    const { spec } = makeCronJob("tick").spec.jobTemplate;
    await startWith({ jobTemplate: { metadata: {}, spec: { ...spec, ttlSecondsAfterFinished: 5 } } }, 0);
    const random = seededRandom(7);
    const { clock } = fleet.test;
    let aheadMs = 0;
    fleet.timeMs = () => (random.below(50) === 0 ? undefined : clock.nowMs() + aheadMs);
    /** The minute of each Job by its uid, so that one that is made twice shows. */
    const runs = new Map<string, number>();
    const stepsShown = new Map<number, number>();
    for (let part = 0; part < 20; part += 1) {
      const changeStep = random.below(6 * stepsPerMinute);
      let step = 0;
      await passMinutes(6, async () => {
        const minute = Math.floor((clock.nowMs() + aheadMs) / minuteMs);
        stepsShown.set(minute, (stepsShown.get(minute) ?? 0) + 1);
        for (const { metadata, ...job } of await jobs())
          runs.set(metadata.uid ?? "", (scheduledTimeMs({ metadata, ...job }) ?? 0) / minuteMs);
        if (step === changeStep) await fleet.changeLeader();
        step += 1;
      });
      // Set back or ahead by up to a minute and a half.
      aheadMs += random.below(180_000) - 90_000;
    }
    const minutes = Array.from(runs.values());
    expect(new Set(minutes).size, "no minute twice").toBe(minutes.length);
    // After the clock was set, it takes a moment until that is noticed.
    const lasting = Array.from(stepsShown.keys()).filter(
      (minute) => (stepsShown.get(minute) ?? 0) > stepsPerMinute / 2,
    );
    expect(lasting.length).toBeGreaterThan(100);
    expect(lasting.slice(1).filter((minute) => !minutes.includes(minute))).toEqual([]);
  }, 120_000);
});
