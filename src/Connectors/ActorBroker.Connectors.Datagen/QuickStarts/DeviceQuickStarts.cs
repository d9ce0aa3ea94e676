using System.Text.Json.Nodes;
using static ActorBroker.Connectors.Datagen.QuickStarts.HintedTypes;
using static ActorBroker.Connectors.Datagen.QuickStarts.SampleValues;

namespace ActorBroker.Connectors.Datagen.QuickStarts;

/// <summary>The quick starts about vehicles, hosts and their logs.</summary>
internal static class DeviceQuickStarts
{
    private const int Hosts = 100;

    public static QuickStart? Named(string name) => name switch
    {
        "fleet_mgmt_description" => new("vehicle_id", Table(
            "fleet_mgmt.fleet_mgmt_description", Hosts, ("vehicle_id", "int", static row => 1_000 + row),
            ("driver_name", "string", static row => FullName(row)),
            ("license_plate", "string", static row => $"{Place(row).State}-{Number(row, 10_000, 100_000)}"))),
        "fleet_mgmt_location" => new("vehicle_id", Record(
            "fleet_mgmt.fleet_mgmt_location", ("vehicle_id", Vehicle()),
            ("location", Record("location", ("latitude", Range("double", 45.4, 45.6)), ("longitude", Range("double", -122.8, -122.5)))),
            ("ts", Clock(10_000)))),
        "fleet_mgmt_sensors" => new("vehicle_id", Record(
            "fleet_mgmt.fleet_mgmt_sensors", ("vehicle_id", Vehicle()), ("engine_temperature", Range("int", 160, 245)),
            ("average_rpm", Range("int", 900, 5_200)))),
        "device_information" => new("device_ip", Table(
            "device_information.device_information", Hosts, ("device_ip", "string", static row => IpAddress(row)),
            ("mac_address", "string", static row => $"00-00-5E-00-53-{row:X2}"), ("owner", "string", static row => FullName(row)))),
        "siem_logs" => new("hostname", Record(
            "siem_logs.siem_logs", ("hostname", Host()), ("action", Words("allow", "allow", "deny")), ("l4", Words("tcp", "tcp", "udp")),
            ("access_group", Pattern("group-[1-5]")), ("source", Endpoint("source")), ("destination", Endpoint("destination")))),
        "syslog_logs" => new("host", Syslog()),
        _ => null,
    };

    private static JsonObject Vehicle() => Range("int", 1_000, 1_000 + Hosts);

    private static JsonObject Host() => Words(First(Hosts, IpAddress));

    private static JsonObject Endpoint(string name) => Record(name, ("ip", Host()), ("port", Range("int", 1_024, 65_536)));

    private static JsonObject Syslog()
    {
        const string Message = "(session opened|session closed|login failed|disk almost full|configuration reloaded)";
        return Record(
            "syslogs.syslog_logs", ("name", Pattern("(edge|core|lab)-<01-20>")), ("type", Words("CEF", "RFC3164", "RFC5424", "UNKNOWN")),
            ("message", Pattern(Message)), ("host", Host()), ("version", Words("1")), ("tag", Words("network", "system")),
            ("level", Range("int", 0, 192)), ("facility", Words("auth", "cron", "daemon", "kern")), ("severity", Range("int", 0, 8)),
            ("appName", Words("backup", "firewall", "scheduler", "sshd")), ("remoteAddress", Host()),
            ("rawMessage", Pattern($@"\<<0-191>\>1 - {Message}")), ("processId", Pattern("<100-32767>")),
            ("messageId", Pattern("<100-999>")),
            ("deviceVendor", Words("Fernhollow", "Tidewalk")), ("deviceProduct", Words("gateway", "router", "switch")),
            ("deviceVersion", Pattern(@"[1-4]\.[0-9]")), ("ts", Counter("long", FirstMs, 200)));
    }
}
