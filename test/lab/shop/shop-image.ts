/** The one image of the shop's three services, from this machine's PostgreSQL, Mosquitto and busybox. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ownArchitecture, writeImage } from "#scripts/write-image.ts";
import { mosquittoPrograms } from "../mosquitto-image.ts";
import { postgresFiles } from "../postgres-image.ts";

const scripts = { "db.sh": "db.sh", "sensor.sh": "sensor.sh", "www/cgi-bin/sale": "sale.sh" };

export async function writeShopImage(path: string): Promise<void> {
  const own = Object.entries(scripts).map(([name, file]) => ({
    name,
    mode: 0o755,
    content: readFileSync(join(import.meta.dirname, file)),
  }));
  await writeImage(path, {
    name: "shop:1",
    architecture: ownArchitecture,
    createdBy: "test/lab/shop/shop-image.ts",
    files: [...(await postgresFiles(mosquittoPrograms)), ...own],
    config: { Env: ["PATH=/bin", "PGUSER=postgres", "PGCONNECT_TIMEOUT=3"] },
  });
}
