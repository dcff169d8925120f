/** Every board serves a site with its certificate, although only one runs the site's pod. */

import { join } from "node:path";
import { expect } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import type { Lab } from "../lab.ts";
import { addLabUser } from "../lab-user.ts";
import { sampleService, sampleWorkload } from "../sample-manifests.ts";
import { eventually } from "../wait-until.ts";

const host = "shop.example.com";

const curl = (line: string) => runCommand(["curl", "--fail", "-sS", "--noproxy", "*", ...line.split(" ")]);

export async function ingressStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "ingress");
  const key = join(user.folder, "shop.key");
  const certificate = join(user.folder, "shop.crt");
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=${host} -addext subjectAltName=DNS:${host}`;
  await runCommand(["openssl", ...request.split(" "), "-keyout", key, "-out", certificate]);
  await user.create(sampleWorkload("Deployment", "shop", { board: "b1" }), sampleService("shop"));
  await user.kubectl(`create secret tls shop --cert=${certificate} --key=${key}`);
  await user.kubectl(`create ingress shop --rule=${host}/*=shop:80,tls=shop`);
  await user.readyPods(1);

  for (const { address } of lab.record.boards) {
    const visit = () => curl(`--cacert ${certificate} --resolve ${host}:443:${address} https://${host}/`);
    expect(await eventually(visit)).toContain("hello from shop-");
    await expect(curl(`--header Host:other.example.com http://${address}/`)).rejects.toThrow("error: 404");
  }
  const addresses = lab.record.boards.map(({ address }) => address);
  await eventually(async () => expect(await user.kubectl("get ingress shop")).toContain(addresses.join(",")));
  await user.leave();
}
