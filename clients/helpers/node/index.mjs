export * from "./faultline.mjs";
export * from "./hunt.mjs";
