/** Edit and Delete, for any object that a page lists. */
import { apiPath, groupOf } from "#api/api-path.ts";
import { deleteObject, readObject } from "#api/requests/plain-objects.ts";
import { recreateObject } from "#api/requests/recreate-object.ts";
import type { KubeApi } from "../link/kube-api.ts";
import type { ObjectPlace } from "../routes.ts";
import { ActionButton, type Task } from "./actions.tsx";
import { EditLink } from "./edit-link.tsx";

export interface ObjectActionsProps {
  readonly place: ObjectPlace;
  /** Says what follows from the deletion. A function may read that from the API, or throw to refuse the deletion. */
  readonly consequence: string | ((api: KubeApi) => Promise<string>);
  /** Set if more goes than the object, such as data. Creating the object again would then be no Undo. */
  readonly isFinal?: boolean;
  /** Set in a table, where the buttons are small and name their object. */
  readonly isInRow?: boolean;
  readonly onDeleted?: (api: KubeApi) => void;
}

export function ObjectActions(props: ObjectActionsProps) {
  const { place, isInRow = false } = props;
  return (
    <div class={isInRow ? "actions row-actions" : "actions"}>
      <EditLink place={place} isInRow={isInRow} />
      <DeleteButton {...props} />
    </div>
  );
}

interface DeleteButtonProps extends Omit<ObjectActionsProps, "place"> {
  /** Without a namespace for a kind of the whole fleet. */
  readonly place: Omit<ObjectPlace, "namespace"> & { readonly namespace?: string };
}

/** The question has the server's warnings from a dry run. The button deletes only the object that it has asked about. */
export function DeleteButton({ place, consequence, isFinal = false, isInRow = false, onDeleted }: DeleteButtonProps) {
  const { resource, name } = place;
  const plan = async (api: KubeApi): Promise<Task> => {
    const path = apiPath(place);
    const object = await readObject(api.send, path);
    const text = typeof consequence === "string" ? consequence : await consequence(api);
    const { warnings } = await api.request({ method: "DELETE", path, query: { dryRun: "All" } });
    const run = async () => {
      await deleteObject(api.send, object);
      onDeleted?.(api);
      return isFinal ? undefined : () => recreateObject(api.send, object);
    };
    const confirm = { title: `Delete ${name}?`, text, warnings };
    return { confirm, run, done: `${name} is deleted.` };
  };
  return (
    <ActionButton
      label="Delete"
      isDestructive
      isInRow={isInRow}
      action={{ verb: "delete", group: groupOf(resource), ...place }}
      plan={plan}
    />
  );
}
