/** What the command of a checkout runs when it needs the boards' programs (`src/platform/host/packaged-release.ts`). */
const { buildBoardPrograms } = require("./checkout/build-checkout.cjs");

void buildBoardPrograms("--if-needed");
