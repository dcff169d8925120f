/** One alert receiver: whether messages reach it, which ones it gets, and its buttons. */
import { formatTime } from "#api/meta/time.ts";
import { ActionButton, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { Ago, Badge } from "#dashboard/parts/figures.tsx";
import { Facts } from "#dashboard/parts/page.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { formatCount } from "#dashboard/state/format-values.ts";
import type { AlertReceiver } from "../contract/alert-receiver.ts";
import { deliveringCondition } from "../contract/destination-settings.ts";
import { defaultHeartbeatSeconds, testAnnotation } from "../contract/receiver-types.ts";
import { buildReceiverAction, removeReceiver, requestTest, silenceReceiver } from "./receiver-requests.ts";
import { receiverServices } from "./receiver-services.ts";

interface ReceiverProps {
  readonly receiver: AlertReceiver;
}

const silenceHours = 3;

export function ReceiverCard({ receiver, onChange }: ReceiverProps & { readonly onChange: () => void }) {
  const { metadata, spec, status } = receiver;
  const condition = findDelivery(receiver);
  const silenceEnd = findSilenceEnd(receiver);
  const open = status.alerts?.filter(({ endsAt }) => endsAt === undefined) ?? [];
  const alertFacts = [
    ["Last delivery", status.lastDeliveryTime && <Ago key="last" atMs={Date.parse(status.lastDeliveryTime)} />],
    [
      "Open alerts",
      open.length === 0 ? (
        "none"
      ) : (
        <a key="open" href={hrefOf({ view: "attention" })}>
          {formatCount(open.length, "alert")}
        </a>
      ),
    ],
  ] as const;
  return (
    <section class="card stack" aria-label={`Receiver ${metadata.name}`}>
      <div class="asking-head">
        <h2>{metadata.name}</h2>
        {condition === undefined && <Badge tone="quiet">not tried</Badge>}
        {condition?.status === "True" && <Badge tone="good">works</Badge>}
        {condition?.status === "False" && <Badge tone="bad">fails</Badge>}
        {silenceEnd !== undefined && <Badge tone="warning">{`silenced until ${silenceEnd}`}</Badge>}
      </div>
      <Facts
        facts={[
          // A voter of a later release may know more types.
          ["Service", receiverServices[spec.type]?.words ?? spec.type],
          ["Gets", describeMatch(spec)],
          ...(spec.type === "heartbeat" ? [] : alertFacts),
        ]}
      />
      <div role="status" class="stack">
        <DeliveryResult receiver={receiver} />
      </div>
      <ReceiverButtons receiver={receiver} onChange={onChange} />
    </section>
  );
}

/** Shows a running test, a lasting failure, or else the outcome of the last test. */
function DeliveryResult({ receiver }: ReceiverProps) {
  const { test, alerts = [] } = receiver.status;
  const condition = findDelivery(receiver);
  if (isTestPending(receiver)) return <p class="notice tone-busy">Waiting for the leader to send a test message…</p>;
  const testedAgo = <Ago atMs={Date.parse(test?.time ?? "")} />;
  if (condition?.status === "False") {
    const unsent = alerts.filter(({ isSent }) => !isSent).length;
    return (
      <div class="notice tone-bad">
        <p>Messages do not arrive: {condition.message}.</p>
        <p>
          This began <Ago atMs={Date.parse(condition.lastTransitionTime ?? "")} />. Check that the server is running, or
          change the receiver. Then test it again.
          {unsent > 0 && ` The fleet keeps ${formatCount(unsent, "alert")} to send later.`}
        </p>
        {test?.error !== undefined && (
          <p>
            The last test failed {testedAgo}
            {test.error === condition.message ? "." : `: ${test.error}.`}
          </p>
        )}
      </div>
    );
  }
  if (test === undefined) return null;
  if (test.error === undefined) return <p class="notice tone-good">The test message was delivered {testedAgo}.</p>;
  return (
    <p class="notice tone-warning">
      The last test failed {testedAgo}: {test.error}.
    </p>
  );
}

function ReceiverButtons({ receiver, onChange }: ReceiverProps & { readonly onChange: () => void }) {
  const { name } = receiver.metadata;
  const patch = buildReceiverAction("patch");
  const mayChange = useIsAllowed(patch);
  const isSilenced = findSilenceEnd(receiver) !== undefined;
  const toggleSilence = () =>
    silenceReceiver(name, isSilenced ? null : formatTime(Date.now() + silenceHours * 3_600_000));
  return (
    <div class="actions">
      <ActionButton
        label="Test"
        action={patch}
        run={() => requestTest(name).then(onChange)}
        done={`The leader sends a test message to ${name}.`}
      />
      {mayChange && (
        <a class="button" href={hrefOf({ view: "added", name: "alerts", path: ["change", name] })}>
          Change
        </a>
      )}
      {receiver.spec.type !== "heartbeat" && (
        <ActionButton
          label={isSilenced ? "End the silence" : `Silence for ${silenceHours} hours`}
          action={patch}
          run={() => toggleSilence().then(onChange)}
          done={isSilenced ? `${name} gets alerts again.` : `${name} gets no new alerts for ${silenceHours} hours.`}
        />
      )}
      <ActionButton
        label="Remove"
        isDestructive
        action={buildReceiverAction("delete")}
        confirm={{
          title: `Remove the receiver ${name}?`,
          text: "It gets no more messages. To add it again, you need its address.",
        }}
        run={() => removeReceiver(name).then(onChange)}
        done={`${name} is removed.`}
      />
    </div>
  );
}

export function isTestPending({ metadata, status }: AlertReceiver): boolean {
  const id = metadata.annotations?.[testAnnotation];
  return Boolean(id) && id !== status.test?.id;
}

function findDelivery({ status }: AlertReceiver) {
  return status.conditions?.find(({ type }) => type === deliveringCondition);
}

/** Returns the end of a silence in the user's time; undefined if the receiver is not silenced now. */
function findSilenceEnd({ spec }: AlertReceiver): string | undefined {
  const end = new Date(spec.silencedUntil ?? 0);
  return end.getTime() > Date.now() ? end.toLocaleString([], { dateStyle: "short", timeStyle: "short" }) : undefined;
}

function describeMatch({ type, intervalSeconds = defaultHeartbeatSeconds, match = {} }: AlertReceiver["spec"]): string {
  if (type === "heartbeat") return `a request every ${intervalSeconds} s`;
  const { severity, about = [], namespaces = [], nodes = [] } = match;
  const listAfter = (word: string, names: readonly string[]) =>
    names.length === 0 ? "" : ` ${word} ${names.join(", ")}`;
  const boards = nodes.length > 6 ? [formatCount(nodes.length, "board")] : nodes;
  const limits = listAfter("with", about) + listAfter("in", namespaces) + listAfter("on", boards);
  return `${severity === "critical" ? "critical" : "all"} problems${limits}`;
}
