using System.Text.Json.Nodes;
using static ActorBroker.Connectors.Datagen.QuickStarts.HintedTypes;
using static ActorBroker.Connectors.Datagen.QuickStarts.SampleValues;

namespace ActorBroker.Connectors.Datagen.QuickStarts;

/// <summary>The quick starts that streaming SQL tutorials use. Their queries filter and join on values such as User_1 and Gold.</summary>
internal static class TutorialQuickStarts
{
    private const string User = "User_[1-9]";
    private const int WebUsers = 40;

    private static readonly (int Code, string Text)[] Statuses =
    [
        (200, "OK"), (302, "Found"), (404, "Not Found"), (405, "Method Not Allowed"), (406, "Not Acceptable"),
        (407, "Proxy Authentication Required"),
    ];

    public static QuickStart? Named(string name) => name switch
    {
        "users" => new("userid", Users()),
        "users_" => new("userid", Users(
            ("interests", ArrayOf("string").OneOf(First(6, static row =>
                new JsonArray(Pick(row, "Cycling", "Cooking", "Chess"), Pick(row, "News", "Travel"))))),
            ("contactinfo", Type("map").With("values", "string").OneOf(First(7, static row => new JsonObject
            {
                ["phone"] = Phone(row), ["city"] = Place(row).City, ["state"] = Place(row).State, ["zipcode"] = Place(row).Zip,
            }))))),
        "pageviews" => new("viewtime", Record(
            "ksql.pageviews", ("viewtime", Counter("long", FirstMs, 250)), ("userid", Pattern(User)), ("pageid", Pattern("Page_<10-99>")))),
        "orders" => new("orderid", Record(
            "ksql.orders", ("ordertime", Counter("long", FirstMs, 1_000)), ("orderid", Counter("int", 0)),
            ("itemid", Pattern("Item_<1-999>")),
            ("orderunits", Range("double", 0.5, 12)),
            ("address", Record(
                "address", ("city", Pattern("City_<1-99>")), ("state", Pattern("State_<1-50>")),
                ("zipcode", Range("long", 10_000, 100_000)))))),
        "ratings" => new("rating_id", Record(
            "ksql.ratings", ("rating_id", Counter("long", 1)), ("user_id", Range("int", 1, 21)), ("stars", Range("int", 1, 6)),
            ("route_id", Range("int", 1, 5_000)), ("rating_time", Counter("long", FirstMs, 500)),
            ("channel", Words("web", "android", "iOS", "iOS-test")),
            ("message", Words(
                "landed early, and my bag came first", "the seat would not recline", "friendly crew, cold coffee", "two hours at the gate",
                "smooth boarding this time", "bad connection, worse sandwich", "would book this route again")))),
        "stock_trades" => new("symbol", Record(
            "ksql.StockTrade", ("side", Words("BUY", "SELL")), ("quantity", Range("int", 1, 2_000)),
            ("symbol", Words("ZACT", "ZBRK", "ZLOG", "ZMSG", "ZQUE", "ZTOP")), ("price", Range("int", 10, 800)),
            ("account", Words("ACC100", "ACC200", "ACC300")), ("userid", Pattern(User)))),
        "clickstream" => new("ip", Clicks()),
        "clickstream_codes" => new("code", Table(
            "clickstream.codes", Statuses.Length, ("code", "int", static row => Statuses[row].Code),
            ("definition", "string", static row => Statuses[row].Text))),
        "clickstream_users" => new("user_id", Record(
            "clickstream.users", ("user_id", Counter("int", 1)), ("username", Words(First(WebUsers, UserName))),
            ("registered_at", Range("long", FirstMs - (3 * YearMs), FirstMs)), ("first_name", Words(First(20, FirstName))),
            ("last_name", Words(First(15, LastName))), ("city", Words(First(7, static row => Place(row).City))),
            ("level", Words("Silver", "Gold", "Platinum")))),
        _ => null,
    };

    private static JsonObject Users(params (string Name, JsonNode Type)[] more) => Record(
        "ksql.users",
        [
            ("registertime", Range("long", FirstMs - YearMs, FirstMs)), ("userid", Pattern(User)), ("regionid", Pattern("Region_[1-9]")),
            ("gender", Words("FEMALE", "MALE", "OTHER")), .. more,
        ]);

    private static JsonObject Clicks() => Record(
        "clickstream.events", ("ip", Words(First(WebUsers, IpAddress))), ("userid", Range("int", 1, WebUsers + 1)),
        ("remote_user", Words("-")), ("time", Counter("string", FirstMs, 250)), ("_time", Counter("long", FirstMs, 250)),
        ("request", Pattern(@"GET /(index\.html|shop/cart\.html|shop/search\.html|help/returns\.html|images/banner\.png) HTTP/1\.1")),
        ("status", Words([.. Enumerable.Repeat("200", 9), .. Statuses.Select(static status => $"{status.Code}")])),
        ("bytes", Pattern("<200-20000>")), ("referrer", Words("-", "https://www.example.com/")),
        ("agent", Words("Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0", "Mozilla/5.0 (iPhone) Mobile Safari/605.1", "ExampleBot/1.0")));
}
