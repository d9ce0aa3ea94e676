using System.Globalization;

namespace ActorBroker.MqttLoad;

/// <param name="Window">The maximum number of a publisher's messages in flight.</param>
internal sealed record LoadOptions(int[] Ports, int Clients, int Window, int PayloadBytes, int Qos, bool IsPersistent, TimeSpan Duration)
{
    /// <summary>Gets the prefix of client ids and topics, which is unique to this process.</summary>
    public string Name { get; } = $"load{Environment.ProcessId}";

    /// <summary>Parses arguments of the form name=value.</summary>
    public static LoadOptions Parse(IEnumerable<string> arguments)
    {
        var values = arguments.Select(static text => text.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]);
        return new(
            [.. values["ports"].Split(',').Select(static port => int.Parse(port, CultureInfo.InvariantCulture))], Number("clients", 1000),
            Number("window", 1), Number("size", 100), Number("qos", 1), Number("persistent", 0) != 0,
            TimeSpan.FromSeconds(Number("seconds", 10)));

        int Number(string name, int fallback) =>
            values.TryGetValue(name, out var text) ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;
    }
}
