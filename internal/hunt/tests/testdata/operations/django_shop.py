"""A Django application with PostgreSQL and a cache in Redis. It is correct unless the argument plants a bug."""

import sys

import django
import faultline
from django.conf import settings
from django.core.cache import cache
from django.core.management import call_command
from django.db import close_old_connections, connection, models, transaction

BUG = [*sys.argv, ""][1]


def define_models():
    """The models belong to an installed application, so that Django knows their relations."""

    class Voucher(models.Model):
        code = models.CharField(max_length=20, unique=True)
        uses = models.IntegerField()

        class Meta:
            app_label, db_table = "auth", "vouchers"

    class Order(models.Model):
        voucher = models.ForeignKey(Voucher, on_delete=models.CASCADE)
        created = models.DateTimeField(auto_now_add=True)

        class Meta:
            app_label, db_table = "auth", "orders"

    return Voucher, Order


class Shop(faultline.Operations):
    def connect(self, cluster):
        db = cluster.stores["postgres"]
        database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres", "USER": "postgres"}
        redis = {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": cluster.stores["redis"].url}
        settings.configure(
            USE_TZ=True,
            TIME_ZONE="UTC",
            INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth"],
            DATABASES={"default": {**database, "HOST": db.host, "PORT": db.port, "CONN_MAX_AGE": None}},
            CACHES={"default": redis},
        )
        django.setup()
        self.Voucher, self.Order = define_models()
        if "vouchers" not in connection.introspection.table_names():
            call_command("migrate", verbosity=0)
            with connection.schema_editor() as editor:
                editor.create_model(self.Voucher)
                editor.create_model(self.Order)

    def _perform(self, f, key, value):
        close_old_connections()  # as Django does before each request
        return super()._perform(f, key, value)

    def setup(self, key):
        self.Voucher.objects.create(code=key, uses=1)

    @faultline.operation
    def redeem(self, key):
        with transaction.atomic():
            vouchers = self.Voucher.objects if BUG == "no-lock" else self.Voucher.objects.select_for_update()
            voucher = vouchers.get(code=key)
            if voucher.uses < 1:
                return None
            voucher.uses -= 1
            voucher.save()
            order = self.Order.objects.create(voucher=voucher)
        cache.set("last-order:" + key, "exists", 600)
        return {"order": order.pk, "created": order.created}

    @faultline.operation
    def top_up(self, key):
        self.Voucher.objects.filter(code=key).update(uses=models.F("uses") + 1)

    @faultline.operation
    def visit(self, key):
        return cache.add("visited:" + key, True, 600)

    @faultline.observer
    def account(self, key):
        voucher = self.Voucher.objects.annotate(orders=models.Count("order")).get(code=key)
        return {"uses": voucher.uses, "orders": voucher.orders, "visited": cache.get("visited:" + key)}


faultline.serve(Shop())
