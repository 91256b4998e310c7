// Vouchers on Redis, with a bug. Replace the operations by those of your application; faultline.mjs documents them.

import { Redis } from "ioredis";
import { serveOperations } from "../faultline.mjs";

/** @type {Redis} */
let redis;

await serveOperations({
  async connect({ stores }) {
    redis = new Redis(stores.redis.url, { maxRetriesPerRequest: 0 });
    await new Promise((resolve) => redis.once("ready", resolve));
  },
  setup: (key) => redis.sadd("vouchers", key),
  operations: {
    async redeem(key) {
      // Two clients can both see the voucher. The fix is: return (await redis.srem("vouchers", key)) === 1;
      if (!(await redis.sismember("vouchers", key))) return false;
      await redis.srem("vouchers", key);
      return true;
    },
  },
  observers: {
    valid: async (key) => (await redis.sismember("vouchers", key)) === 1,
  },
});
