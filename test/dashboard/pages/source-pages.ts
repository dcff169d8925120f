/** ManifestSources and an application from git, as a leader would have written them. */
import type { Page } from "playwright-core";
import { sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import { readEditorText } from "../editor-text.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";

export const sourcesPath = "/apis/bramble.io/v1/namespaces/default/manifestsources";
export const greeterPath = "/apis/apps/v1/namespaces/default/deployments/greeter";
const revision = "3f9c21d07a5be1c4d8e2f6a09b7c3d1e5f7a9b0c";

/** Adds the source `farm` with its Deployment and ConfigMap `greeter`, and the source `shop`, which holds a commit back. */
export async function fillSources(fixture: FixtureFleet): Promise<void> {
  const { fleet } = fixture.https;
  const metadata = { name: "greeter", annotations: { "bramble.io/source": "default/farm" } };
  const labels = { app: "greeter" };
  const containers = [{ name: "greeter", image: "bramble/hello:1", env: [{ name: "GREETING", value: "hi" }] }];
  const spec = {
    replicas: 1,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  const deployment = { apiVersion: "apps/v1", kind: "Deployment", metadata, spec };
  await fleet.send("PATCH", `${greeterPath}?fieldManager=bramble-source`, deployment, "application/apply-patch+yaml");
  await fixture.create("/api/v1/namespaces/default/configmaps", { metadata, data: { COLOUR: "green" } });
  fixture.say({ about: "workload", namespace: "default", resource: "deployments", name: "greeter" }, sampleWorkload());

  const addSource = async (name: string, condition: object, objects: readonly object[], heldRevision?: string) => {
    const git = { url: `https://git.example.com/${name}/fleet.git`, path: "apps" };
    const source = await fixture.create(sourcesPath, { metadata: { name }, spec: { git, serviceAccountName: "git" } });
    const appliedTime = source.metadata.creationTimestamp;
    const conditions = [{ type: "Synced", observedGeneration: 1, lastTransitionTime: appliedTime, ...condition }];
    await fixture.setStatus(`${sourcesPath}/${name}`, source, {
      revision,
      appliedTime,
      objects,
      conditions,
      heldRevision,
    });
  };
  const place = { namespace: "default", name: "greeter" };
  await addSource("farm", { status: "True", reason: "Synced", message: "commit 3f9c21d07a is applied: 2 objects" }, [
    { apiVersion: "v1", kind: "ConfigMap", ...place, file: "apps/<b>settings</b>.yaml" },
    { apiVersion: "apps/v1", kind: "Deployment", ...place, file: "apps/greeter.yaml" },
  ]);
  const message =
    "commit 77aa0b12cd is not applied, because its recent history lacks the applied commit 3f9c21d07a, as after a forced push. Restore the branch, or accept the commit: bramble annotate -n default manifestsource shop --overwrite bramble.io/accept=77aa0b12cd";
  await addSource("shop", { status: "False", reason: "Rewritten", message }, [], "77aa0b12cd");
}

/** The editor's draft outlives the page, so the mistake may be there already. */
export async function previewMistake(page: Page): Promise<void> {
  const editor = page.getByRole("textbox", { name: "Manifest" });
  await editor.getByText("replicas").waitFor();
  await editor.fill((await readEditorText(editor)).replace("replicas: 1", 'replicas: "many" # at night'));
  await page.getByRole("button", { name: "Preview changes" }).click();
  await page.getByRole("list", { name: "Errors" }).waitFor();
}

export async function enterRepository(page: Page): Promise<void> {
  await page.getByLabel("Address").fill("https://git.example.com/farm/orchard.git");
  await page.getByRole("list", { name: "Planned changes" }).waitFor();
}
