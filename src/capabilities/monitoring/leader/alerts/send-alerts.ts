/** The leader's loop for one receiver: plans its alerts, records them, and delivers them. No receiver waits for another. */

import { groupIntoSites } from "#api/board-sites.ts";
import { formatTime } from "#api/meta/time.ts";
import { backoffMs } from "#lib/backoff.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Attentions } from "#telemetry/attention/attention-watch.ts";
import { isSiteAway, type Problems, siteAwayId, trackProblems } from "#telemetry/attention/lasting-problems.ts";
import type { TroubleView } from "#telemetry/attention/plan.ts";
import { describeBoards } from "#telemetry/attention/problem-absence.ts";
import { receiversPage } from "#telemetry/attention/problem-page.ts";
import type { Alert, AlertReceiver } from "../../contract/alert-receiver.ts";
import { destinationNamespace } from "../../contract/destination-settings.ts";
import { defaultHeartbeatSeconds, testAnnotation } from "../../contract/receiver-types.ts";
import {
  type DestinationContext,
  type DestinationJob,
  withDeliveryCondition,
} from "../destinations/destination-work.ts";
import { AlertTurns } from "./alert-turns.ts";
import type { Outcome } from "./answers.ts";
import { addCrashLogs } from "./crash-logs.ts";
import { findDashboardUrl } from "./dashboard-links.ts";
import { deliverBatch } from "./deliver.ts";
import { chooseTimeZone } from "./local-times.ts";
import { type AlertPlan, type AlertView, type Batch, markBatchDelivered, nextAlertBatch, planAlerts } from "./plan.ts";
import { testProblem } from "./wording.ts";

const retry = { delayMsMin: 2_000, delayMsMax: 30_000 };
/** The wait after a refusal. ntfy locks out a whole site that fails to sign in more than once a minute. */
const refusedMs = 5 * 60_000;
/** A test waits for the end of a pause up to this length, and fails at once during a longer one. */
const testWaitMsMax = 10_000;
/** Failures in a row before one is reported, because a single failure may be transient. */
const failuresMin = 2;
/** Alerts are resent at this interval, because Alertmanager forgets them when it restarts. */
const reminderMs = 5 * 60_000;
const never = Number.POSITIVE_INFINITY;

export async function sendAlerts(context: DestinationContext, job: DestinationJob<AlertReceiver>): Promise<void> {
  const sender = new AlertSender(context, job);
  const unwatch = context.telemetry.watchAttention((attentions, view) => sender.updateProblems(attentions, view));
  try {
    while (!job.signal.aborted) {
      const delayMs = await sender.runNextAction().catch((thrown: unknown) => {
        context.log.debug("cannot write the status of a receiver", { reason: messageOf(thrown) });
        return retry.delayMsMin;
      });
      await job.bell.wait(context.clock, delayMs);
    }
  } finally {
    unwatch();
  }
}

class AlertSender {
  readonly #context: DestinationContext;
  readonly #job: DestinationJob<AlertReceiver>;
  readonly #beganMs: number;
  readonly #turns = new AlertTurns();
  #problems: Problems | undefined;
  #view: TroubleView | undefined;
  #boards: Pick<AlertView, "isCordoned" | "presence" | "isReporting" | "caughtUpMs"> = {
    isCordoned: () => false,
    presence: () => ({ state: "online" }),
    isReporting: () => false,
  };
  /** For each alert that this leader has begun: its date minus its monotonic time at that moment. */
  #dateOffsetsMs: ReadonlyMap<string, number> = new Map();
  #failures = 0;
  /** The three times are those of the monotonic clock. */
  #retryAtMs = 0;
  /** The end of the pause that the receiver has asked for. */
  #pausedUntilMs = 0;
  #sentMs = Number.MIN_SAFE_INTEGER;
  /** The receiver's address and the version of its Secret, to detect a change. */
  #destination = "";

  constructor(context: DestinationContext, job: DestinationJob<AlertReceiver>) {
    this.#context = context;
    this.#job = job;
    this.#beganMs = context.clock.monotonicMs();
  }

  updateProblems(attentions: Attentions, view: TroubleView): void {
    const cordoned = new Set(view.nodes.flatMap(({ spec, metadata }) => (spec.unschedulable ? metadata.name : [])));
    const watchedMs = this.#context.clock.monotonicMs() - this.#beganMs;
    this.#boards = { ...describeBoards(view, watchedMs), isCordoned: (node) => cordoned.has(node) };
    this.#view = view;
    this.#problems = trackProblems(this.#problems, attentions, view, this.#context.clock.monotonicMs());
    this.#job.bell.ring();
  }

  /** Runs the next due action, and resolves with the time until the following one. Throws `ApiError`. */
  async runNextAction(): Promise<number> {
    const { clock } = this.#context;
    const receiver = this.#job.current();
    this.#resetBackoffOnChange(receiver);
    const test = receiver.metadata.annotations?.[testAnnotation];
    if (test && test !== receiver.status.test?.id) return this.#sendTestAlert(receiver, test);
    const { alerts: planned, againMs } =
      receiver.spec.type === "heartbeat" ? { alerts: [], againMs: never } : this.#plan(receiver);
    const alerts = await addCrashLogs(this.#context, receiver, planned, this.#problems ?? new Map(), this.#job.signal);
    await this.#writeStatus({ alerts: [...alerts] });
    const turn = this.#turns.take(alerts, clock.monotonicMs());
    const news = nextAlertBatch(turn.alerts);
    const known = alerts.filter(({ isSent, endsAt }) => isSent === true && endsAt === undefined);
    const dueMs = Math.max(
      this.#retryAtMs,
      this.#pausedUntilMs,
      news === undefined ? this.#sentMs + this.#resendIntervalMs(receiver, known) : 0,
    );
    if (dueMs > clock.monotonicMs()) return Math.min(againMs, turn.againMs, dueMs - clock.monotonicMs());
    await this.#sendBatch(receiver, news ?? { status: "firing", alerts: known });
    return 0;
  }

  #plan(receiver: AlertReceiver): AlertPlan {
    const { clock } = this.#context;
    const nowMs = epochMs(clock.now());
    const monotonicMs = clock.monotonicMs();
    const offsetMs = nowMs - monotonicMs;
    const offsetsMs = this.#dateOffsetsMs;
    const plan = planAlerts(receiver, {
      ...this.#boards,
      problems: this.#problems ?? new Map(),
      listSiteBoards: (key) => {
        const site = isSiteAway(key)
          ? groupIntoSites(this.#view?.nodes ?? []).find(({ name }) => siteAwayId(name) === key)
          : undefined;
        return site?.boards.map(({ metadata }) => metadata.name) ?? [];
      },
      findClockStepMs: (id) => Math.round((offsetMs - (offsetsMs.get(id) ?? offsetMs)) / 1000) * 1000,
      beganMs: this.#beganMs,
      nowMs,
      monotonicMs,
    });
    const stored = new Set(receiver.status.alerts?.map(({ id }) => id));
    const own = plan.alerts.filter(({ id }) => offsetsMs.has(id) || !stored.has(id));
    this.#dateOffsetsMs = new Map(own.map(({ id }) => [id, offsetsMs.get(id) ?? offsetMs]));
    return plan;
  }

  /** The interval at which the receiver gets a request although nothing has changed. */
  #resendIntervalMs({ spec }: AlertReceiver, alerts: readonly Alert[]): number {
    if (spec.type === "heartbeat") return (spec.intervalSeconds ?? defaultHeartbeatSeconds) * 1000;
    return spec.type === "alertmanager" && alerts.length > 0 ? reminderMs : never;
  }

  /** Ends all waits when the destination changes, so that a corrected address or token is tried at once. */
  #resetBackoffOnChange({ spec: { type, url, topic, chat, secretName } }: AlertReceiver): void {
    const secret = this.#context.secrets.get(`${destinationNamespace}/${secretName}`);
    const destination = JSON.stringify([type, url, topic, chat, secret?.metadata.resourceVersion]);
    if (destination === this.#destination) return;
    this.#destination = destination;
    this.#retryAtMs = 0;
    this.#pausedUntilMs = 0;
  }

  async #deliver(receiver: AlertReceiver, batch: Batch): Promise<Outcome> {
    const { clock, fleet, ownApi } = this.#context;
    // The Secret may have changed since the action began, and a pause belongs to the destination that asks for it.
    this.#resetBackoffOnChange(receiver);
    const zoneName = chooseTimeZone(receiver.spec.timeZone, this.#view?.nodes ?? []);
    const setting = {
      fleet,
      dashboardUrl: receiver.spec.dashboardUrl ?? findDashboardUrl(ownApi, this.#view),
      zoneName,
      nowMs: epochMs(clock.now()),
    };
    const outcome = await deliverBatch(this.#context, receiver, batch, setting, this.#job.signal);
    this.#pausedUntilMs = clock.monotonicMs() + (outcome.pauseMs ?? 0);
    return outcome;
  }

  async #sendBatch(receiver: AlertReceiver, batch: Batch): Promise<void> {
    const { clock, random } = this.#context;
    const { cause, pauseMs = 0, isRefusal } = await this.#deliver(receiver, batch);
    if (cause === undefined) {
      this.#failures = 0;
      this.#sentMs = clock.monotonicMs();
      const alerts = [...markBatchDelivered(this.#job.current().status.alerts ?? [], batch)];
      const isRepetition = batch.status === "firing" && batch.alerts.every(({ isSent }) => isSent);
      const delivery = !isRepetition && { lastDeliveryTime: formatTime(clock.now()) };
      return this.#writeStatus({ alerts, ...delivery, ...this.#deliveryStatus(undefined) });
    }
    // A heartbeat keeps its interval, because a longer silence would raise an alarm.
    const refusalMs = isRefusal ? Math.min(refusedMs, this.#resendIntervalMs(receiver, [])) : 0;
    this.#retryAtMs = clock.monotonicMs() + Math.max(refusalMs, backoffMs(retry, this.#failures, random));
    this.#failures += 1;
    // Records the cause only after 2, 4, 8… failures: causes may alternate all day, and each change is a write.
    const isNews = this.#failures >= failuresMin && (this.#failures & (this.#failures - 1)) === 0;
    if (isNews || Math.max(pauseMs, refusalMs) > retry.delayMsMax) await this.#writeStatus(this.#deliveryStatus(cause));
  }

  /** Resolves with the time until the next action. */
  async #sendTestAlert(receiver: AlertReceiver, id: string): Promise<number> {
    const { clock } = this.#context;
    const time = formatTime(clock.now());
    const pauseMs = this.#pausedUntilMs - clock.monotonicMs();
    if (pauseMs > testWaitMsMax) {
      const error = `it has asked for a pause: try again in ${Math.ceil(pauseMs / 1000)} s`;
      await this.#writeStatus({ test: { id, time, error } });
      return 0;
    }
    if (pauseMs > 0) return pauseMs;
    const alert: Alert = {
      id: `test-${toOneLine(id, 40).replace(/\W/g, "")}`,
      problem: testProblem,
      severity: "warning",
      title: "This is a test",
      advice: "Alerts of this fleet reach you.",
      page: receiversPage,
      startsAt: time,
    };
    const { cause } = await this.#deliver(receiver, { status: "firing", alerts: [alert] });
    if (cause === undefined) this.#retryAtMs = 0;
    const test = { id, time, ...(cause !== undefined && { error: toOneLine(cause, 300) }) };
    await this.#writeStatus({
      test,
      ...(cause === undefined && { lastDeliveryTime: time }),
      ...this.#deliveryStatus(cause),
    });
    return 0;
  }

  #deliveryStatus(cause: string | undefined): Pick<AlertReceiver["status"], "conditions"> {
    return {
      conditions: withDeliveryCondition(
        this.#job.current().status.conditions,
        cause,
        epochMs(this.#context.clock.now()),
      ),
    };
  }

  async #writeStatus(change: AlertReceiver["status"]): Promise<void> {
    const receiver = this.#job.current();
    const { alerts = [], ...rest } = { ...receiver.status, ...change };
    const status = { ...rest, ...(alerts.length > 0 && { alerts }) };
    if (!sameJson(status, receiver.status)) await this.#job.writeStatus({ ...receiver, status });
  }
}
