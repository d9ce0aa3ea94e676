using ActorBroker.Connect;

namespace ActorBroker.Connectors.Datagen;

internal sealed class DatagenOptions
{
    public const string QuickStartSetting = "quickstart";
    public const string TextSetting = "schema.string";
    public const string FileSetting = "schema.filename";
    public const string KeySetting = "schema.keyfield";

    [Setting("kafka.topic", "The topic to write to.")]
    public required string Topic { get; init; }

    [Setting(QuickStartSetting, "A built-in schema.", Importance = SettingImportance.High, OneOf =
    [
        "campaign_finance", "clickstream", "clickstream_codes", "clickstream_users", "credit_cards", "device_information",
        "fleet_mgmt_description", "fleet_mgmt_location", "fleet_mgmt_sensors", "gaming_games", "gaming_player_activity", "gaming_players",
        "insurance_customer_activity", "insurance_customers", "insurance_offers", "inventory", "orders", "pageviews", "payroll_bonus",
        "payroll_employee", "payroll_employee_location", "pizza_orders", "pizza_orders_cancelled", "pizza_orders_completed", "product",
        "purchases", "ratings", "shoe_clickstream", "shoe_customers", "shoe_orders", "shoes", "siem_logs", "stock_trades", "stores",
        "syslog_logs", "transactions", "users", "users_", "",
    ])]
    public string QuickStart { get; init; } = "";

    [Setting(TextSetting, "An Avro schema, with generation hints in arg.properties.")]
    public string SchemaText { get; init; } = "";

    [Setting(FileSetting, "A file with such a schema.")]
    public string SchemaFile { get; init; } = "";

    [Setting(KeySetting, "The field that becomes the key. Each quick start has a default.")]
    public string KeyField { get; init; } = "";

    [Setting("max.interval", "The longest wait before a record, in milliseconds. Each wait is random. With 0, a task never waits.",
        Importance = SettingImportance.High)]
    public long MaxIntervalMs { get; init; } = 500;

    [Setting("iterations", "The number of records that each task writes. Below 1, there is no limit.")]
    public long Iterations { get; init; } = -1;

    [Setting("random.seed", "Makes the data the same in each run. Each task still has its own data.", Importance = SettingImportance.Low)]
    public long? Seed { get; init; }

    [Setting("generate.timeout", "The milliseconds after which generating one record fails the task.", Min = 1, Max = 60_000,
        Importance = SettingImportance.Low)]
    public int? TimeoutMs { get; init; }
}
