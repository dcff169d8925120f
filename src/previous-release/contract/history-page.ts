/** The command and the dashboard of 0.9.0 refuse a page of the history without this field. */
export const historyPageFields = { waitsFor: [] };
