/**
 * Opens a site in Chromium, runs a command, and shows that the open page goes on working:
 * `visit-site.ts NETWORK_NAMESPACE URL ADDRESS COMMAND…`. The URL's name resolves to the address.
 */
import { execFileSync } from "node:child_process";
import { Browser } from "#test/dashboard/browser.ts";

/** Runs in the page, as the script of a site does that asks again after a lost connection. */
const askUntilAnswered = `(async () => {
  const failures = [];
  while (failures.length < 20) {
    try {
      const answer = await fetch("/again", { cache: "no-store", signal: AbortSignal.timeout(2000) });
      if (answer.ok) return await answer.text();
      failures.push(answer.status);
    } catch (error) {
      failures.push(error.message);
    }
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  return "no answer: " + failures.join(", ");
})()`;

const [networkNamespace = "", url = "", address = "", command = "", ...args] = process.argv.slice(2);
await using browser = await Browser.open({ hosts: { [new URL(url).hostname]: address }, networkNamespace });
const { page } = await browser.page();
const response = await page.goto(url);
const details = await response?.securityDetails();
console.log(`with the certificate of ${details?.subjectName}: ${(await page.textContent("body"))?.trim()}`);
execFileSync(command, args, { stdio: "ignore" });
console.log(`the same page, later: ${String(await page.evaluate(askUntilAnswered)).trim()}`);
