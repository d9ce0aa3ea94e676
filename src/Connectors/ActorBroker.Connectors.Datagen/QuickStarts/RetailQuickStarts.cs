using System.Text.Json.Nodes;
using static ActorBroker.Connectors.Datagen.QuickStarts.HintedTypes;
using static ActorBroker.Connectors.Datagen.QuickStarts.SampleValues;

namespace ActorBroker.Connectors.Datagen.QuickStarts;

/// <summary>The quick starts about shops. The ids in orders and transactions are those of the matching tables.</summary>
internal static class RetailQuickStarts
{
    private const int Shoes = 120;
    private const int Customers = 100;
    private const int Cards = 24;
    private const int Stores = 7;

    public static QuickStart? Named(string name) => ShoeShop(name) ?? Pizzeria(name) ?? name switch
    {
        "inventory" => new("id", Record(
            "ksql.inventory", ("id", Counter("long", 0)), ("quantity", Range("long", 0, 500)), ("productid", Counter("long", 0)))),
        "product" => new("id", Record(
            "ksql.product", ("id", Counter("long", 0)), ("name", Pattern("(Oak|Steel|Linen|Glass) (lamp|shelf|stool|tray)")),
            ("description", Words("Ships assembled", "Made to order", "Last season's model")),
            ("price", Type("double").OneOf(First(40, static row => (JsonNode)(4.5m + (2.5m * row))))))),
        "purchases" => new("id", Record(
            "datagen.example.purchase", ("id", Counter("long", 0)),
            ("item_type", Words("backpack", "candle", "gloves", "kettle", "notebook", "puzzle", "scarf", "umbrella")),
            ("quantity", Range("long", 1, 7)),
            ("price_per_unit", Range("bytes", 3, 80).With("logicalType", "decimal").With("precision", 4).With("scale", 2)))),
        "transactions" => new("transaction_id", Record(
            "datagen.example.transactions", ("transaction_id", Counter("long", 1)), ("card_id", Range("long", 1, Cards + 1)),
            ("user_id", Pattern("User_[1-9]")), ("purchase_id", Counter("long", 0)), ("store_id", Range("int", 1, Stores + 1)))),
        "stores" => new("store_id", Table(
            "datagen.example.stores", Stores, ("store_id", "int", static row => row + 1), ("city", "string", static row => Place(row).City),
            ("state", "string", static row => Place(row).State))),
        "credit_cards" => new("card_id", Table(
            "datagen.example.users", Cards, ("card_id", "int", static row => row + 1),
            ("card_number", "long", static row => 9999_0000_0000_0000 + Number(row, 0, int.MaxValue)),
            ("cvv", "int", static row => Number(row, 100, 1_000)),
            ("expiration_date", "string", static row => $"{1 + (row % 12):00}/{Number(row, 28, 34)}"))),
        _ => null,
    };

    private static string ShoeId(int row) => Id('s', row);

    private static string CustomerId(int row) => Id('c', row);

    private static QuickStart? ShoeShop(string name) => name switch
    {
        "shoes" => new("id", Table(
            "shoes.shoe_product", Shoes, ("id", "string", static row => ShoeId(row)),
            ("brand", "string", static row => Pick(row, "Fernhollow", "Kestrel Peak", "Larkstride", "Moss and Mile", "Tidewalk")),
            ("name", "string", static row =>
                $"{Pick(row, "Trail", "City", "Court", "Harbor")} {Pick(row, "Runner", "Boot", "Loafer")} {1 + (row / 12)}"),
            ("sale_price", "int", static row => (Number(row, 8, 40) * 500) - 5),
            ("rating", "double", static row => Number(row, 20, 51) / 10m))),
        "shoe_customers" => new("id", Table(
            "shoes.shoe_customers", Customers, ("id", "string", static row => CustomerId(row)),
            ("first_name", "string", static row => FirstName(row)), ("last_name", "string", static row => LastName(row)),
            ("email", "string", static row => Email(row)), ("phone", "string", static row => Phone(row)),
            ("street_address", "string", static row => $"{Number(row, 1, 900)} {Pick(row, "Alder", "Mill", "Quarry", "Orchard")} Street"),
            ("state", "string", static row => Place(row).State), ("zip_code", "string", static row => Place(row).Zip),
            ("country", "string", static _ => "United States"), ("country_code", "string", static _ => "US"))),
        "shoe_orders" => new("order_id", Record(
            "shoes.shoe_orders", ("order_id", Counter("int", 1_000)), ("product_id", Words(First(Shoes, ShoeId))),
            ("customer_id", Words(First(Customers, CustomerId))), ("ts", Clock(60_000)))),
        "shoe_clickstream" => new("product_id", Record(
            "shoes.shoe_clickstream", ("product_id", Words(First(Shoes, ShoeId))), ("user_id", Words(First(Customers, CustomerId))),
            ("view_time", Range("int", 5, 180)), ("page_url", Pattern(@"https://shop\.example\.com/shoes/[a-z]{6}")),
            ("ip", Words(First(Customers, IpAddress))), ("ts", Clock(6_000)))),
        _ => null,
    };

    private static QuickStart? Pizzeria(string name) => name switch
    {
        "pizza_orders" => new("store_id", Record(
            "pizza_orders.pizza_orders", ("store_id", Range("int", 1, 10)), ("store_order_id", Counter("int", 1_000)),
            ("coupon_code", Range("int", 1_000, 1_500)), ("date", Day()), ("status", Words("accepted")),
            ("order_lines", ArrayOf(OrderLine()).Hint("length", new JsonObject { ["min"] = 1, ["max"] = 6 })))),
        "pizza_orders_completed" => new("store_id", Record(
            "pizza_orders.pizza_orders_completed", ("store_id", Range("int", 1, 10)), ("store_order_id", Counter("int", 1_000, 2)),
            ("date", Day()), ("status", Words("completed")), ("rack_time_secs", Range("int", 60, 300)),
            ("order_delivery_time_secs", Range("int", 600, 2_400)))),
        "pizza_orders_cancelled" => new("store_id", Record(
            "pizza_orders.pizza_orders_cancelled", ("store_id", Range("int", 1, 10)), ("store_order_id", Counter("int", 1_001, 2)),
            ("date", Day()), ("status", Words("cancelled")))),
        _ => null,
    };

    private static JsonObject OrderLine()
    {
        const int Products = 20;
        return Table(
            "order_line", 4 * Products, ("product_id", "int", static row => 1 + (row % Products)),
            ("category", "string", static row => Pick(row, "pizza", "salad", "calzone", "dessert")),
            ("quantity", "int", static row => Quantity(row)), ("unit_price", "double", static row => Price(row)),
            ("net_price", "double", static row => Quantity(row) * Price(row)));

        static int Quantity(int row) => 1 + (row / Products);

        static decimal Price(int row) => Number(row % Products, 16, 72) / 4m;
    }
}
