package shop;

import dev.faultline.Hunt;
import org.junit.jupiter.api.Test;

class VouchersTest {
  @Test void vouchers() { Hunt.of(Vouchers.class, "redis").run(); }
}
