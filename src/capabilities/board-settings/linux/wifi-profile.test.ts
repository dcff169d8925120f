import { expect, it } from "vitest";
import { parseProfile, renderProfile, type WifiProfile } from "./wifi-profile.ts";

const profile: WifiProfile = {
  uuid: "3b803333-3c3b-4cb2-b5d9-3d224960e3db",
  role: "spare",
  rank: 1,
  ssid: "Shop",
  password: "straw berry",
  isHidden: false,
  ipv4: ["method=manual", "address1=192.168.1.7/24"],
};

it("has the password itself, which WPA3 needs, with the escapes of a key file", () => {
  const lines = renderProfile({ ...profile, password: String.raw` a\s;#é ` }).split("\n");
  expect(lines).toContain(String.raw`psk=\sa\\s;#é\s`);
});

it.each([
  { ssid: "Bärn: 2;4", password: String.raw` \s\\ [ipv4] \ ` },
  { ssid: "[wifi] #", password: "f".repeat(64), isHidden: true },
  { ssid: "Guests", password: undefined },
])("reads back $ssid", (network) => {
  expect(parseProfile(renderProfile({ ...profile, ...network }))).toEqual({ ...profile, ...network });
});

it("keeps NetworkManager from choosing a profile that is on trial", () => {
  expect(renderProfile({ ...profile, role: "trial" })).toContain("\nautoconnect=false\n");
});

it("does not take the owner's profile for its own", () => {
  expect(parseProfile(`[connection]\nid=bramble-mine\nuuid=${profile.uuid}\n\n[ipv4]\nmethod=auto\n`)).toBeUndefined();
});
