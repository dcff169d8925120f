/** Converts a pasted Compose file, and prunes its removed services. Loaded only for Compose text. */
import "../../../dashboard/interpreted-schemas.ts";
import { z } from "zod";
import { type PlainObject, plainObjectSchema } from "../../../api/rules/manifests/manifest-object.ts";
import { planPrune, sourceAnnotation } from "../../../api/rules/manifests/plan-prune.ts";
import type { Files, Project } from "../../../dashboard/extension.tsx";
import { type KubeApi, RefusedError } from "../../../dashboard/link/kube-api.ts";
import { type Manifest, ManifestError } from "../../../dashboard/link/read-manifests.ts";
import { ServedKinds } from "../../../dashboard/link/served-kinds.ts";
import { appNameLabel } from "../contract/annotations.ts";
import { convertProject } from "../contract/convert/convert-project.ts";
import { adaptProjectToNamespace } from "../contract/convert/fit-project.ts";
import { mustRunAgain, restartedKinds } from "../contract/failed-services.ts";
import { projectKinds } from "../contract/is-compose.ts";
import { loadProject } from "../contract/load/load-project.ts";
import { ComposeError, formatNote, type Note } from "../contract/notes.ts";
import { filesInMemory } from "../contract/project-files.ts";
import { pastedFile } from "../contract/same-name.ts";
import { workloadKinds } from "../contract/workload-data.ts";

interface LiveObject {
  readonly live: PlainObject;
  readonly path: string;
}

const forbidden = 403;
const folder = "/.project";
const file = "compose.yaml";

const toLineMessage = (note: Note) =>
  note.file === file ? { line: note.line, message: note.text } : { line: 1, message: formatNote(note) };

/** Converts a pasted Compose file. `beside` holds related files, such as `.env`. Throws `ManifestError`. */
export async function convertPastedProject(
  api: KubeApi,
  text: string,
  beside: Files,
  defaultName: string,
): Promise<Project> {
  const contents = [...beside, [file, new TextEncoder().encode(text)] as const];
  const files = filesInMemory(new Map(contents.map(([name, bytes]) => [`${folder}/${name}`, bytes])));
  try {
    // Unnamed projects would all share one name, and each would prune the services of the previous one.
    const project = loadProject({ files, paths: [`${folder}/${file}`], workingFolder: folder, defaultName });
    if (project.name === "default")
      throw new ManifestError(
        "The project needs a name of its own: add a line such as `name: home`, or type one as the default namespace.",
        1,
      );
    const converted = convertProject(project, { file: pastedFile });
    const { namespace, selector } = converted;
    const found = await listObjects(api, new Map([...projectKinds, ...workloadKinds]), namespace, {});
    const live = found.map((each) => each.live);
    const { objects, notes } = adaptProjectToNamespace(converted, {
      live,
      earlier: [],
      isForced: false,
      force: undefined,
      isFile: () => false,
    });
    const manifests = objects.map(({ object, at }) => {
      const line = at.file === file ? at.line : 1;
      const { apiVersion, kind, metadata } = object;
      return { apiVersion, kind, name: metadata.name ?? "", namespace, body: object, line, lineOf: () => line };
    });
    const planRemoval = async () => {
      const own = await listObjects(api, projectKinds, namespace, { labelSelector: selector });
      return (isDryRun: boolean) => pruneRemovedServices(api, manifests, own, isDryRun);
    };
    const prepare = async () => {
      const applied = objects.map(({ object }) => object);
      for (const each of await listObjects(api, restartedKinds, namespace, { labelSelector: appNameLabel }))
        if (mustRunAgain(each.live, applied)) await deleteObject(api, each);
    };
    return { manifests, notes: notes.map(toLineMessage), prepare, planRemoval };
  } catch (error) {
    if (!(error instanceof ComposeError)) throw error;
    const { line, message } = toLineMessage(error.note);
    throw new ManifestError(
      message.replace(/does not exist: .*/, "is not here: open it together with the Compose file"),
      line,
    );
  }
}

const listSchema = z.object({ items: z.array(plainObjectSchema.partial({ apiVersion: true, kind: true })) });

/** Lists the namespace's objects of the given kinds, skipping kinds that the user may not list. */
async function listObjects(
  api: KubeApi,
  versions: ReadonlyMap<string, string>,
  namespace: string,
  query: Readonly<Record<string, string>>,
): Promise<readonly LiveObject[]> {
  const kinds = new ServedKinds(api);
  const lists = [...versions].map(async ([kind, apiVersion]) => {
    const path = (await kinds.pathOf(apiVersion, kind, namespace, ""))?.slice(0, -1);
    if (path === undefined) return [];
    try {
      const { body } = await api.request({ method: "GET", path, query });
      return listSchema
        .parse(body)
        .items.map((item) => ({ live: { ...item, apiVersion, kind }, path: `${path}/${item.metadata.name}` }));
    } catch (error) {
      if (error instanceof RefusedError && error.code === forbidden) return [];
      throw error;
    }
  });
  return (await Promise.all(lists)).flat();
}

const findManifest = (manifests: readonly Manifest[], { kind, metadata }: PlainObject) =>
  manifests.find((each) => each.kind === kind && each.name === metadata.name);

/** Deletes and returns the objects of services that were removed from the file. Never deletes a claim. */
async function pruneRemovedServices(
  api: KubeApi,
  manifests: readonly Manifest[],
  objects: readonly LiveObject[],
  isDryRun: boolean,
): Promise<readonly Manifest[]> {
  const left = objects.filter(
    ({ live }) => !findManifest(manifests, live) && !live.metadata.annotations?.[sourceAnnotation],
  );
  const { remove } = planPrune(left, new Set());
  for (const each of isDryRun ? [] : remove) await deleteObject(api, each);
  return remove.map(({ live }) => ({ ...live, name: live.metadata.name ?? "", body: live, line: 1, lineOf: () => 1 }));
}

async function deleteObject(api: KubeApi, { live, path }: LiveObject): Promise<void> {
  const options = { propagationPolicy: "Background", preconditions: { uid: live.metadata.uid } };
  await api.request({ method: "DELETE", path, body: { apiVersion: "v1", kind: "DeleteOptions", ...options } });
}
