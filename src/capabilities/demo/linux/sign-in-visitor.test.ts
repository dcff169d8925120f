import { expect, it } from "vitest";
import { redeemLink } from "#apiserver/dashboard/redeem-link.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { signInVisitor } from "./sign-in-visitor.ts";

it("gives the browser a link without the token, which is of no use once the visitor has signed in", async () => {
  const { api, clock } = await TestApi.open();
  const { lasting, once } = await signInVisitor(api.asTransport(administrator), 8000, seededRandom(1));
  const [page, code] = once.split("#code=");
  const redeem = () => redeemLink({ apiServer: api, clock }, { code });
  expect(page).toBe("http://127.0.0.1:8000/dashboard/");
  expect(lasting).toBe(`${page}#token=${(await redeem()).token}`);
  await expect(redeem()).rejects.toMatchObject({ code: 401 });
});
