import { test } from "node:test";
import { hunt } from "faultline";

test("vouchers", () => hunt("vouchers.mjs", { system: "redis" }));
