/** Setting up an alert, with a web server on the machine's end of the lab's LAN as the receiver. */

import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { openView } from "#test/dashboard/open-view.ts";
import { brambleProgram } from "../lab-board.ts";
import { uplinkAddress } from "../lab-names.ts";
import type { Owner } from "./owner.ts";

export function describeAlertTasks(getOwner: () => Owner): void {
  describe("alerts", () => {
    const messages: { readonly path: string | undefined; readonly body: string }[] = [];
    let status = 200;
    let server: Server;
    let origin: string;

    beforeAll(async () => {
      const [address = ""] = uplinkAddress(getOwner().lab.record.subnet).split("/");
      server = createServer(async (request, response) => {
        messages.push({ path: request.url, body: await text(request) });
        response.writeHead(status).end();
      }).listen(0, address);
      await once(server, "listening");
      origin = `http://${address}:${(server.address() as AddressInfo).port}`;
    });
    afterAll(async () => {
      server?.close().closeAllConnections();
      await getOwner().lab.kubectl(["delete", "alertreceivers", "--all"]);
    });

    it("sets up an alert, whose test message arrives with a link to this dashboard", async () => {
      const owner = getOwner();
      await owner.doTask(async (page) => {
        await openView(page, "Alerts");
        await page.getByRole("link", { name: "Add a receiver" }).click();
        await page.getByLabel("Address").fill(`${origin}/my-topic`);
        await page.getByRole("button", { name: "Save and test" }).click();
        await page.getByText("The test message was delivered").waitFor();
      });
      expect(messages[0]).toEqual({
        path: "/my-topic",
        body: expect.stringContaining("Alerts of this fleet reach you."),
      });
      expect(messages[0]?.body).toContain(`:${new URL(owner.url).port}/dashboard/#/alerts`);
    });

    it("shows why a test fails, and removes the receiver with its Secret", async () => {
      const owner = getOwner();
      const listSecrets = () => owner.lab.kubectl(["get", "secrets", "-n", "kube-system", "-o", "name"]);
      expect(await listSecrets()).toContain("alertreceiver-ntfy");
      status = 401;
      await owner.doTask(async (page) => {
        await openView(page, "Alerts");
        await page.getByRole("button", { name: "Test", exact: true }).click();
        await page.getByText("Messages do not arrive: it answers 401: check the credentials.").waitFor();
        await page.getByRole("button", { name: "Remove" }).click();
        await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
        await page.getByText("Nobody is told about problems yet").waitFor();
      });
      await expect.poll(listSecrets, { timeout: 30_000, interval: 1_000 }).not.toContain("alertreceiver-ntfy");
    });

    it("lists a receiver that the command line has added with the same settings", async () => {
      const { lab, page } = getOwner();
      status = 200;
      const flags = "--chat 42 --time-zone Asia/Tokyo --dashboard-url https://home.example/dashboard/";
      const words = `alerts add telegram ${origin}/bot123:abc ${flags}`.split(" ");
      await runCommand([brambleProgram, ...words, "--kubeconfig", lab.kubeconfig]);
      const { body = "" } = messages.find(({ path }) => path === "/bot123:abc/sendMessage") ?? {};
      expect(body).toMatch(/Tokyo time.*https:\/\/home\.example\/dashboard\/#\/alerts/);
      await page.getByRole("region", { name: "Receiver telegram" }).getByText("works").waitFor();
    });
  });
}
