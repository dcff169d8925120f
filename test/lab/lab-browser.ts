/** A browser on a lab's LAN. On the machine itself, Chromium would abort its requests whenever another lab gets its address. */
import { Browser } from "#test/dashboard/browser.ts";
import type { Lab } from "./lab.ts";
import { addVisitor } from "./lan.ts";

export async function openBrowser({ record }: Lab): Promise<Browser> {
  return Browser.open({ networkNamespace: await addVisitor(record) });
}
