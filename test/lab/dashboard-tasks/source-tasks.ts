/** Adding a git repository in the dashboard. A real git server listens on the machine's end of the lab's LAN. */

import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { openView } from "#test/dashboard/open-view.ts";
import { type GitServer, openGitServer } from "#test/support/git-server.ts";
import { uplinkAddress } from "../lab-names.ts";
import type { Owner } from "./owner.ts";

const namespace = "orchard";
const manifest = (greeting: string) => `apiVersion: apps/v1
kind: Deployment
metadata: {name: picker}
spec:
  selector: {matchLabels: {app: picker}}
  template:
    metadata: {labels: {app: picker}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: picker
          image: bramble/hello:1
          env: [{name: GREETING, value: ${greeting}}]
`;

export function describeSourceTasks(getOwner: () => Owner): void {
  describe("a git repository", () => {
    let server: GitServer;
    const kubectl = (...words: string[]) => getOwner().lab.kubectl(["--namespace", namespace, ...words]);
    const readDeployment = (field: string) => kubectl("get", "deployment/picker", `--output=jsonpath={${field}}`);

    beforeAll(async () => {
      const [address = ""] = uplinkAddress(getOwner().lab.record.subnet).split("/");
      server = await openGitServer(address);
    });
    afterAll(async () => {
      server?.[Symbol.dispose]();
      await kubectl("delete", "namespace", namespace, "--ignore-not-found", "--wait=false");
    });

    it("is added, and its application runs and names its file and commit", async () => {
      const commit = server.push({ "apps/picker.yaml": manifest("hi") }).slice(0, 10);
      const { url, secret } = await server.startSsh();
      await getOwner().doTask(async (page) => {
        await openView(page, "Git");
        await page.getByRole("link", { name: "Add a repository" }).click();
        await page.getByLabel("Address").fill(url);
        await page.getByLabel("Folder").fill("apps");
        await page.getByLabel("Private key").fill(secret["ssh-privatekey"]);
        // The key alone, as the operators of servers publish it.
        await page.getByLabel("Key of the git server").fill(secret.known_hosts.replace(/^\S+ /, ""));
        await page.getByLabel("Namespace", { exact: true }).fill(namespace);
        await page.getByRole("button", { name: "Add repository" }).click();
        await page.getByRole("table", { name: "Objects of fleet" }).getByRole("link", { name: "picker" }).click();
        await page.getByText(`Comes from git: fleet, apps/picker.yaml, commit ${commit}.`).waitFor();
      });
      await kubectl("rollout", "status", "deployment/picker", "--timeout=60s");
    });

    it("has an application that the editor applies unchanged without a new version", async () => {
      const version = await readDeployment(".metadata.generation");
      const { page } = getOwner();
      await page.getByRole("link", { name: /^Edit/ }).first().click();
      await page.getByRole("textbox", { name: "Manifest" }).getByText("GREETING").waitFor();
      await page.getByRole("button", { name: "Apply" }).click();
      await page.getByRole("list", { name: "Applied changes" }).getByText("unchanged").waitFor();
      expect(await readDeployment(".metadata.generation")).toBe(version);
    });

    it("is synced on request, and removed without its application", async () => {
      server.push({ "apps/picker.yaml": manifest("moin") });
      await getOwner().doTask(async (page) => {
        await openView(page, "Git");
        await page.getByRole("button", { name: "Sync now" }).click();
        await page.getByText("The leader has checked fleet.").waitFor();
        expect(await readDeployment(".spec.template.spec.containers[0].env[0].value")).toBe("moin");
        await page.getByRole("button", { name: "Remove" }).click();
        await page.getByRole("button", { name: "Remove fleet" }).click();
        await page.getByText("fleet is removed.").waitFor();
      });
      const left = await kubectl("get", "deployments,manifestsources,secrets,rolebindings", "--output=name");
      expect(left.trim()).toBe("deployment.apps/picker");
    });
  });
}
