using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Messages;
using Amqp.Types;

namespace ActorBroker.Azure.Rabbit;

/// <summary>The map with which a request to <see cref="ManagementNode"/> declares a queue, an exchange or a binding.</summary>
/// <remarks>Every member throws a <see cref="ConditionException"/> with the status 400 for a value of the wrong type.</remarks>
internal sealed class ManagementBody
{
    private readonly Map fields;

    /// <param name="kind">What the body declares.</param>
    /// <param name="names">The fields that it may have.</param>
    public ManagementBody(object? body, string kind, params string[] names)
    {
        fields = body as Map ?? throw Invalid($"The body that declares a {kind} must be a map.");
        if (fields.Keys.FirstOrDefault(key => !names.Contains(MapLookup.AsText(key))) is { } unknown)
        {
            throw Invalid($"A {kind} has no property '{unknown}'. Use {string.Join(", ", names)}.");
        }
    }

    /// <summary>Gets the arguments, with the types that they have in AMQP 0-9-1.</summary>
    public FieldTable Arguments => FieldValues.ReadTable(Get<Map>("arguments", "a map")) is { } table
        ? (FieldTable)FieldConversions.ToAmqp091(SenderFields.Expand(table))!
        : FieldTable.Empty;

    public static ConditionException Invalid(string description) => new(Conditions.InvalidField, description);

    public bool? Flag(string name) => fields.Find(name) is null ? null : Get<bool>(name, "true or false");

    public string? Text(string name) => fields.Find(name) is Symbol symbol ? (string)symbol : Get<string>(name, "a string");

    private T? Get<T>(string name, string expected) => fields.Find(name) switch
    {
        null => default,
        T value => value,
        _ => throw Invalid($"The property '{name}' must be {expected}."),
    };
}
