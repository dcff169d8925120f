import { groupOf } from "#api/api-path.ts";
import { hrefOf, type ObjectPlace } from "../routes.ts";
import { useIsAllowed } from "./actions.tsx";

export interface EditLinkProps {
  readonly place: ObjectPlace;
  /** Set in a table, where the link is small and names its object. */
  readonly isInRow?: boolean;
  readonly label?: string;
}

/** Opens an object in the editor, which is read-only for a user who may not change the object. */
export function EditLink({ place, isInRow = false, label = "Edit" }: EditLinkProps) {
  const { namespace, resource, name } = place;
  const isAllowed = useIsAllowed({ verb: "update", group: groupOf(resource), resource, namespace, name });
  const words = isAllowed === false ? "Show YAML" : label;
  return (
    <a
      class={isInRow ? "button small" : "button"}
      href={hrefOf({ view: "apply", edited: place })}
      aria-label={isInRow ? `${words} ${name}` : undefined}
    >
      {words}
    </a>
  );
}
