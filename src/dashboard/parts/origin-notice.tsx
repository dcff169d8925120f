/** Shows that an object comes from Helm, or from git with its file and commit. Renders nothing for other objects. */

import { apiPath } from "#api/api-path.ts";
import { findOrigin, type Origin } from "#api/requests/find-origin.ts";
import type { KubeApi } from "../link/kube-api.ts";
import { hrefOf, type ObjectPlace } from "../routes.ts";
import { useAnswer } from "./use-answer.tsx";

const everyMs = 10_000;

/** Undefined for an object that comes from neither, and until the voter has answered. */
export function useOrigin(place: ObjectPlace): Origin | undefined {
  const path = apiPath(place);
  const ask = async (api: KubeApi) => ({
    path,
    origin: await findOrigin(api.send, (await api.request({ method: "GET", path })).body),
  });
  const { value } = useAnswer(ask, path, everyMs);
  return value?.path === path ? value.origin : undefined;
}

/** `isEditing` shows the notice as a warning. */
export function OriginNotice({ place, isEditing }: { readonly place: ObjectPlace; readonly isEditing?: boolean }) {
  const origin = useOrigin(place);
  if (origin === undefined) return null;
  return (
    <div class={`notice tone-${isEditing ? "warning" : "quiet"}`} role="note">
      <p>
        <strong>{origin.from}</strong>
      </p>
      <p>
        {origin.advice} {!origin.isHelm && <a href={hrefOf({ view: "added", name: "sources" })}>Show the source</a>}
      </p>
    </div>
  );
}
