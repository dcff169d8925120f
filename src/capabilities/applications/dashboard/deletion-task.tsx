/** The question before an application is deleted: it lists what goes and what stays, and asks about the data. */

import { type Signal, signal } from "@preact/signals";
import { recreateObject } from "#api/requests/recreate-object.ts";
import { applicationKey } from "#api/rules/applications/application-ref.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { Task } from "#dashboard/parts/actions.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { type DeletionPlan, deleteApplication, planDeletion } from "../contract/deletion.ts";
import { DialogList } from "./dialog-list.tsx";
import type { Subject } from "./subject.ts";

type DataChoice = "keep" | "trash";

export async function planDeletionTask({ api, session, application }: Subject): Promise<Task> {
  const { name } = application;
  const plan = await planDeletion(session, application);
  const choice = signal<DataChoice>("keep");
  const run = async () => {
    // The deletion waits for the pods, and this page's subject goes before them.
    location.hash = hrefOf({ view: "workloads" });
    await deleteApplication(session, plan, choice.value);
    // Without its data, the application would start empty. A Job that is created again would run again.
    if (choice.value === "trash" || plan.remove.some(({ kind }) => kind === "Job")) return undefined;
    // Nothing can be created in a namespace that is being deleted.
    if (plan.namespace !== undefined && plan.data.length === 0) return undefined;
    return async () => {
      for (const object of plan.remove.toReversed()) await recreateObject(api.send, object);
    };
  };
  return {
    confirm: {
      title: `Delete ${name}?`,
      text: "Its pods end, and these objects are deleted:",
      details: <DeletionDetails plan={plan} choice={choice} />,
      warnings: plan.warnings,
    },
    run,
    begun: `${name} is being deleted. Keep this tab open until its pods have ended.`,
    done: `${name} is deleted.`,
    subject: applicationKey(application),
  };
}

const nameObject = ({ kind, metadata }: PlainObject) => `${kind} ${metadata.name}`;

const choiceWords: readonly (readonly [DataChoice, string])[] = [
  ["keep", "Keep the data. It stays under Storage, for an application of the same name."],
  ["trash", "Delete the data too. It goes to its board's trash."],
];

function DeletionDetails({ plan, choice }: { readonly plan: DeletionPlan; readonly choice: Signal<DataChoice> }) {
  const { remove, kept, data, namespace } = plan;
  const takesNamespace = namespace !== undefined && (data.length === 0 || choice.value === "trash");
  return (
    <>
      <DialogList label="Deleted objects" lines={[...remove, ...(takesNamespace ? [namespace] : [])].map(nameObject)} />
      {kept.length > 0 && <p>These stay:</p>}
      <DialogList
        label="Objects that stay"
        lines={kept.map(({ object, reason }) => `${nameObject(object)}: ${reason}`)}
      />
      {data.length > 0 && (
        <fieldset class="dialog-choice">
          <legend>
            Its data is in the {data.length === 1 ? "claim" : "claims"}{" "}
            {data.map(({ metadata }) => metadata.name).join(", ")}.
          </legend>
          {choiceWords.map(([value, words]) => (
            <label key={value} class="check">
              <input
                type="radio"
                name="data"
                checked={choice.value === value}
                onChange={() => (choice.value = value)}
              />
              {words}
            </label>
          ))}
        </fieldset>
      )}
      {data.length > 0 && <p>For a while, you can restore the application from the trash, under Storage.</p>}
    </>
  );
}
