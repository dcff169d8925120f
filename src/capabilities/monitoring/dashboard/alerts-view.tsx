/** The pages `#/alerts`, `#/alerts/new` and `#/alerts/change/NAME`. */
import { useSignal } from "@preact/signals";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { Nothing, Page } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { AlertReceiver } from "../contract/alert-receiver.ts";
import { isTestPending, ReceiverCard } from "./receiver-card.tsx";
import { ReceiverForm } from "./receiver-form.tsx";
import { buildReceiverAction, listReceivers } from "./receiver-requests.ts";

const listRoute = { view: "added", name: "alerts" } as const;

export function AlertsView({ path: [form, name] }: { readonly path: readonly string[] }) {
  if (form === "new") return <FormPage key="" name={undefined} />;
  return form === "change" && name ? <FormPage name={name} /> : <ReceiverList />;
}

function ReceiverList() {
  const changes = useSignal(0);
  const everyMs = useSignal(5_000);
  const read = async (api: KubeApi) => {
    const receivers = await listReceivers(api);
    everyMs.value = receivers.some(isTestPending) ? 1_000 : 5_000;
    return receivers;
  };
  const answer = useAnswer(read, `${changes.value} ${everyMs.value}`, everyMs.value);
  const mayAdd = useIsAllowed(buildReceiverAction("create"));
  const addButton = mayAdd && (
    <a class="button primary" href={hrefOf({ ...listRoute, path: ["new"] })}>
      Add a receiver
    </a>
  );
  return (
    <Page title="Alerts" aside={addButton}>
      <Answered answer={answer}>
        {(receivers) => (
          <>
            {receivers.map((receiver) => (
              <ReceiverCard key={receiver.metadata.uid} receiver={receiver} onChange={() => (changes.value += 1)} />
            ))}
            <Advice receivers={receivers} />
          </>
        )}
      </Answered>
    </Page>
  );
}

function Advice({ receivers }: { readonly receivers: readonly AlertReceiver[] }) {
  const heartbeats = receivers.filter(({ spec }) => spec.type === "heartbeat");
  if (heartbeats.length === receivers.length) {
    return (
      <section class="card prose">
        <h2>Nobody is told about problems yet</h2>
        <p>
          Add a receiver, such as the ntfy app on your phone, Discord, Slack or Telegram. It gets one message when a
          problem begins, and one when it ends.
        </p>
      </section>
    );
  }
  if (heartbeats.length > 0) return null;
  return (
    <p class="quiet">
      A fleet without power or uplink cannot send alerts. Add a heartbeat, too, so that a service outside notices its
      silence.
    </p>
  );
}

/** `name` is undefined for a new receiver. */
function FormPage({ name }: { readonly name: string | undefined }) {
  const answer = useAnswer(listReceivers, "", 10_000);
  const { hash } = location;
  const close = () => {
    // The user may have left the form while it was being sent.
    if (location.hash === hash) location.hash = hrefOf(listRoute);
  };
  const showForm = (receivers: readonly AlertReceiver[]) => {
    const existing = receivers.find(({ metadata }) => metadata.name === name);
    if (name !== undefined && existing === undefined) return <Nothing>There is no receiver with this name.</Nothing>;
    return (
      <section class="card">
        <ReceiverForm receivers={receivers} existing={existing} onClose={close} />
      </section>
    );
  };
  return (
    <Page title={name === undefined ? "Add a receiver" : `Change ${name}`} back={{ to: listRoute, label: "Alerts" }}>
      <Answered answer={answer}>{showForm}</Answered>
    </Page>
  );
}
