/** The entry point of the dashboard, which runs in a browser. */
import { render } from "preact";
import { Extensions } from "#dashboard/extension.tsx";
import { App } from "#dashboard/views/app.tsx";
import { dashboardExtensions } from "./lists/pages.tsx";

const place = document.getElementById("app");
const page = (
  <Extensions.Provider value={dashboardExtensions}>
    <App />
  </Extensions.Provider>
);
if (place !== null) render(page, place);
