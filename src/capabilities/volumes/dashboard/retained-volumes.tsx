/** The retained volumes whose claims were deleted. Each needs attention until somebody gives it up. */

import { useSignal } from "@preact/signals";
import { apiPath } from "#api/api-path.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { openRequestSession } from "#dashboard/link/request-session.ts";
import { ActionButton } from "#dashboard/parts/actions.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { boards, session } from "#dashboard/store.ts";
import { listDataOfVolume, listFullTrashWarnings } from "../contract/trash-space.ts";
import { describeTrashing } from "./data-fate.ts";

const resource = "persistentvolumes";
const askEveryMs = 10_000;

async function listRetained(api: KubeApi): Promise<readonly PersistentVolume[]> {
  return (await api.listItems<PersistentVolume>(apiPath({ resource }))).filter(
    ({ metadata, spec, status }) =>
      status.phase === "Released" &&
      spec.persistentVolumeReclaimPolicy === "Retain" &&
      metadata.deletionTimestamp === undefined,
  );
}

/** Renders nothing if there are none, or if the user may not list volumes. */
export function RetainedVolumes() {
  const deletions = useSignal(0);
  const { value = [] } = useAnswer(listRetained, `${deletions.value}`, askEveryMs);
  if (value.length === 0) return null;
  return (
    <section class="card" aria-labelledby="retained">
      <h2 id="retained">Retained volumes</h2>
      <ul class="trash" aria-labelledby="retained">
        {value.map((volume) => (
          <Entry key={volume.metadata.uid} volume={volume} onDeleted={() => (deletions.value += 1)} />
        ))}
      </ul>
    </section>
  );
}

function Entry({ volume, onDeleted }: { readonly volume: PersistentVolume; readonly onDeleted: () => void }) {
  const { name, uid, resourceVersion, labels } = volume.metadata;
  const { claimRef } = volume.spec;
  // A deleted volume would leave its directory on the board. With the policy Delete, the fleet removes both.
  const isOnBoard = boards.value.has(labels?.[boardLabel] ?? "");
  const run = async () => {
    const api = session.value?.api;
    const path = apiPath({ resource, name });
    const patch = { metadata: { resourceVersion }, spec: { persistentVolumeReclaimPolicy: "Delete" } };
    if (isOnBoard) await api?.mergePatch(path, patch);
    else await api?.send({ method: "DELETE", path, body: { preconditions: { uid, resourceVersion } } });
    onDeleted();
  };
  const text = isOnBoard ? describeTrashing(volume) : "The fleet forgets the volume, and removes no files.";
  const plan = async (api: KubeApi) => {
    const warnings = await listFullTrashWarnings(openRequestSession(api), isOnBoard ? listDataOfVolume(volume) : []);
    return { run, done: `${name} is deleted.`, confirm: { title: `Delete ${name}?`, text, warnings } };
  };
  return (
    <li>
      <span>
        <strong>{name}</strong>
        <span class="reason">
          It belonged to the claim {claimRef?.namespace}/{claimRef?.name}.
        </span>
      </span>
      <span>
        <ActionButton
          label="Delete"
          isDestructive
          isInRow
          action={{ verb: isOnBoard ? "patch" : "delete", group: "", resource, name }}
          plan={plan}
        />
      </span>
    </li>
  );
}
