/** One ManifestSource: its repository, commit and state, its objects, and its actions. */
import { useSignal } from "@preact/signals";
import { shortRevision } from "#api/rules/manifests/short-revision.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ActionButton, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { Ago, Badge } from "#dashboard/parts/figures.tsx";
import { Facts } from "#dashboard/parts/page.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { startSentence } from "#dashboard/state/format-values.ts";
import type { Tone } from "#dashboard/state/tone.ts";
import { session } from "#dashboard/store.ts";
import { ObjectEvents } from "#dashboard/views/event-list.tsx";
import { acceptAnnotation, formatAcceptCommand } from "../contract/annotations.ts";
import { ChangeSourceForm, RemoveSourceForm } from "./source-forms.tsx";
import { SourceObjects } from "./source-objects.tsx";
import { buildSourceAction, listChangeRights, patchSource, type Source, syncSource } from "./source-requests.ts";

interface SourceProps {
  readonly source: Source;
  readonly onChanged: () => void;
}

export function SourceCard({ source, onChanged }: SourceProps) {
  const { metadata, spec } = source;
  const { tone, state, message, held } = describeState(source);
  const form = useSignal<"change" | "remove" | undefined>(undefined);
  const showsEvents = useSignal(false);
  const mayChange = useIsAllowed(...listChangeRights(source));
  const mayRemove = useIsAllowed(buildSourceAction("delete", metadata));
  const close = () => {
    form.value = undefined;
    onChanged();
  };
  const toggle = (name: "change" | "remove") => ({
    "aria-expanded": form.value === name,
    onClick: () => (form.value = form.value === name ? undefined : name),
  });
  return (
    <section class="card stack" aria-label={`${metadata.name} in ${metadata.namespace}`}>
      <div class="card-head">
        <h2>
          {metadata.name} <Badge tone={tone}>{state}</Badge>
        </h2>
        <div class="actions">
          {mayChange && <SteeringButtons source={source} onChanged={onChanged} />}
          {mayChange && spec.git !== undefined && (
            <button type="button" class="button" {...toggle("change")}>
              Change
            </button>
          )}
          {mayChange && spec.git === undefined && (
            <a class="button" href={hrefOf({ view: "apply", edited: { ...metadata, resource: "manifestsources" } })}>
              Change
            </a>
          )}
          {mayRemove && (
            <button type="button" class="button danger" {...toggle("remove")}>
              Remove
            </button>
          )}
        </div>
      </div>
      {form.value === "change" && <ChangeSourceForm source={source} onClose={close} />}
      {form.value === "remove" && <RemoveSourceForm source={source} onClose={close} />}
      <p class={tone === "bad" ? "notice tone-bad" : "notice tone-quiet"} role="status">
        {mayChange && held !== undefined
          ? message.replace(formatAcceptCommand(metadata, held), "choose Accept.")
          : message}
      </p>
      {spec.git !== undefined && (
        <p>
          <span class="command">
            <code>{spec.git.url}</code>
          </span>
        </p>
      )}
      <SourceFacts source={source} />
      <SourceObjects source={source} />
      <details class="folded" onToggle={({ currentTarget }) => (showsEvents.value = currentTarget.open)}>
        <summary>Events</summary>
        {showsEvents.value && <ObjectEvents {...metadata} />}
      </details>
    </section>
  );
}

interface State {
  readonly tone: Tone;
  readonly state: string;
  readonly message: string;
  /** The revision that waits for a person. */
  readonly held?: string | undefined;
}

function describeState({ metadata, spec, status }: Source): State {
  const [condition] = status.conditions;
  if (spec.suspend === true)
    return { tone: "warning", state: "Suspended", message: "Nothing is fetched or repaired until you resume it." };
  if (condition === undefined || condition.observedGeneration !== metadata.generation)
    return { tone: "busy", state: "Checking", message: "The leader is reading the manifests." };
  const message = startSentence((condition.message ?? "").replaceAll("`", ""));
  const held = status.heldRevision && shortRevision(status.heldRevision);
  return { tone: condition.status === "True" ? "good" : "bad", state: condition.reason ?? "Unknown", message, held };
}

function SourceFacts({ source: { metadata, spec, status } }: Pick<SourceProps, "source">) {
  const { git, folder, serviceAccountName, intervalSeconds } = spec;
  const applied = status.revision && (
    <>
      <code>{shortRevision(status.revision)}</code>
      {status.appliedTime !== undefined && ", "}
      {status.appliedTime !== undefined && <Ago atMs={Date.parse(status.appliedTime)} />}
    </>
  );
  const place =
    git === undefined
      ? ([["Folder on the leader", folder]] as const)
      : ([
          [git.tag === undefined ? "Branch" : "Tag", git.tag ?? git.branch ?? "main"],
          ["Folder", git.path ?? "the whole repository"],
        ] as const);
  return (
    <Facts
      facts={[
        ...place,
        [git === undefined ? "Applied revision" : "Applied commit", applied],
        ["Namespace", metadata.namespace],
        ["ServiceAccount", serviceAccountName],
        ["Checked", `every ${intervalSeconds} s`],
      ]}
    />
  );
}

function SteeringButtons({ source, onChanged }: SourceProps) {
  const { metadata, spec } = source;
  const { name } = metadata;
  const action = buildSourceAction("patch", metadata);
  const isSuspended = spec.suspend === true;
  const { held } = describeState(source);
  const send = (request: (api: KubeApi) => Promise<void>) => async () =>
    session.value && request(session.value.api).finally(onChanged);
  return (
    <>
      {held !== undefined && (
        <ActionButton
          label="Accept"
          action={action}
          run={send((api) => patchSource(api, metadata, { metadata: { annotations: { [acceptAnnotation]: held } } }))}
          done={`${held} is accepted.`}
          confirm={{
            title: `Accept ${held}?`,
            text: "The source applies it as it is. Objects that it lacks are deleted, except claims and namespaces.",
          }}
        />
      )}
      {!isSuspended && (
        <ActionButton
          label="Sync now"
          action={action}
          run={send((api) => syncSource(api, metadata))}
          done={`The leader has checked ${name}.`}
        />
      )}
      <ActionButton
        label={isSuspended ? "Resume" : "Suspend"}
        action={action}
        run={send((api) => patchSource(api, metadata, { spec: { suspend: isSuspended ? null : true } }))}
        done={`${name} is ${isSuspended ? "resumed" : "suspended"}.`}
        {...(isSuspended && {
          confirm: { title: `Resume ${name}?`, text: "It applies the newest commit, and takes back changes by hand." },
        })}
      />
    </>
  );
}
