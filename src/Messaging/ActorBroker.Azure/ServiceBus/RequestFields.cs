using ActorBroker.Azure.Wire;
using Amqp.Types;

namespace ActorBroker.Azure.ServiceBus;

/// <summary>Reads the map in a management request. A missing or mistyped field is an argument error that names it.</summary>
internal readonly struct RequestFields(Map? map)
{
    public bool Has(string name) => map.Find(name) is not null;

    public long Integer(string name) => MapLookup.AsInteger(map.Find(name)) ?? throw Invalid(name, "an integer");

    public int Count(string name) => Integer(name) is >= 0 and var count ? int.CreateSaturating(count) : throw Invalid(name, "at least 0");

    public string Text(string name) => OptionalText(name) ?? throw Invalid(name, "a string");

    public string? OptionalText(string name) => Has(name) ? MapLookup.AsText(map.Find(name)) ?? throw Invalid(name, "a string") : null;

    public byte[]? OptionalBytes(string name) => map.Find(name) switch
    {
        null => null,
        byte[] bytes => bytes,
        string text => System.Text.Encoding.UTF8.GetBytes(text),
        _ => throw Invalid(name, "binary"),
    };

    /// <summary>Returns a timestamp in milliseconds since 1970; null if it is missing.</summary>
    public long? OptionalTimeMs(string name) => map.Find(name) switch
    {
        null => null,
        DateTime time => new DateTimeOffset(time.Ticks, TimeSpan.Zero).ToUnixTimeMilliseconds(),
        var other => MapLookup.AsInteger(other) ?? throw Invalid(name, "a timestamp"),
    };

    public Map? OptionalMap(string name) => Has(name) ? map.Find(name) as Map ?? throw Invalid(name, "a map") : null;

    public long[] Integers(string name) => Items(name, "integers", MapLookup.AsInteger);

    public Guid[] Guids(string name) => Items(name, "UUIDs", static item => item as Guid?);

    public RequestFields[] Maps(string name) => Items<RequestFields>(name, "maps", static item => item is Map inner ? new(inner) : null);

    public static ConditionException Invalid(string name, string expected) =>
        new(Conditions.ArgumentError, $"The request's field '{name}' must be {expected}.");

    private T[] Items<T>(string name, string expected, Func<object?, T?> convert)
        where T : struct => map.Find(name) is System.Collections.IList items and not byte[]
        ? [.. items.Cast<object?>().Select(item => convert(item) ?? throw Invalid(name, $"an array of {expected}"))]
        : throw Invalid(name, $"an array of {expected}");
}
