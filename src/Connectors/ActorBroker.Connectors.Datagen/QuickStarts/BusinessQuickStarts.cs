using static ActorBroker.Connectors.Datagen.QuickStarts.HintedTypes;
using static ActorBroker.Connectors.Datagen.QuickStarts.SampleValues;

namespace ActorBroker.Connectors.Datagen.QuickStarts;

/// <summary>The quick starts about insurance, payroll, games and campaign finance.</summary>
internal static class BusinessQuickStarts
{
    private const int People = 100;

    private static readonly string[] Offers = ["home_bundle", "safe_driver", "travel_cover", "pet_care", "renewal_discount"];

    public static QuickStart? Named(string name) => Insurance(name) ?? Payroll(name) ?? name switch
    {
        "gaming_games" => new("id", Record(
            "gaming.gaming_games", ("id", Range("int", 1_000, 5_000)),
            ("room_name", Pattern("(Puzzle|Racing|Strategy) -- (Beginner|Regular|Master)")), ("created_date", Clock(60_000)))),
        "gaming_players" => new("player_id", Table(
            "gaming.gaming_players", People, ("player_id", "int", static row => 1_001 + row),
            ("player_name", "string", static row => FullName(row)), ("ip", "string", static row => IpAddress(row)))),
        "gaming_player_activity" => new("player_id", Record(
            "gaming.gaming_player_activity", ("player_id", Range("int", 1_001, 1_001 + People)),
            ("game_room_id", Range("int", 1_000, 5_000)),
            ("points", Range("int", 5, 600)), ("coordinates", Pattern(@"\[<00-99>,<00-99>\]")))),
        "campaign_finance" => new("candidate_id", Record(
            "datagen.campaign_finance", ("time", Range("long", FirstMs, FirstMs + YearMs)), ("candidate_id", Pattern(@"[HPS]\d{8}")),
            ("party_affiliation", Words("DEM", "IND", "REP")), ("contribution", Range("int", 5, 3_000)))),
        _ => null,
    };

    private static QuickStart? Insurance(string name) => name switch
    {
        "insurance_offers" => new("offer_id", Table(
            "insurance.insurance_offers", Offers.Length, ("offer_id", "int", static row => row + 1),
            ("offer_name", "string", static row => Offers[row]),
            ("offer_url", "string", static row => $"https://insurance.example.com/offers/{Offers[row]}"))),
        "insurance_customers" => new("customer_id", Table(
            "insurance.insurance_customers", People, ("customer_id", "int", static row => row + 1),
            ("first_name", "string", static row => FirstName(row)), ("last_name", "string", static row => LastName(row)),
            ("email", "string", static row => Email(row)), ("gender", "string", static row => Gender(row)),
            ("income", "int", static row => Number(row, 25, 250) * 1_000), ("fico", "int", static row => Number(row, 450, 851)),
            ("years_active", "int", static row => Number(row, 0, 35)))),
        "insurance_customer_activity" => new("activity_id", Record(
            "insurance.insurance_customer_activity", ("activity_id", Counter("int", 1)), ("customer_id", Range("int", 1, People + 1)),
            ("activity_type", Words("mobile_open", "new_account", "web_open")), ("propensity_to_churn", Range("double", 0, 1)),
            ("ip_address", Words(First(People, IpAddress))))),
        _ => null,
    };

    private static QuickStart? Payroll(string name) => name switch
    {
        // No social security number starts with 000.
        "payroll_employee" => new("employee_id", Table(
            "payroll.payroll_employee", People, ("employee_id", "int", static row => 1_000 + row),
            ("first_name", "string", static row => FirstName(row)), ("last_name", "string", static row => LastName(row)),
            ("age", "int", static row => Number(row, 18, 67)),
            ("ssn", "string", static row => $"000-{row:00}-{Number(row, 1_000, 10_000)}"),
            ("hourly_rate", "int", static row => Number(row, 16, 90)), ("gender", "string", static row => Gender(row)),
            ("email", "string", static row => Email(row)))),
        "payroll_employee_location" => new("employee_id", Record(
            "payroll.payroll_employee_location", ("employee_id", Range("int", 1_000, 1_000 + People)), ("lab", Pattern("lab-[0-9]")),
            ("department_id", Range("int", 1, 12)), ("arrival_date", Day()))),
        "payroll_bonus" => new("employee_id", Record(
            "payroll.payroll_bonus", ("employee_id", Range("int", 1_000, 1_000 + People)), ("bonus", Range("int", 5, 100)),
            ("ts", Range("long", FirstMs, FirstMs + YearMs).With("logicalType", "timestamp-millis")))),
        _ => null,
    };
}
