using Amqp.Framing;
using Amqp.Sasl;
using Amqp.Transactions;
using Amqp.Types;

namespace ActorBroker.Azure.Wire;

/// <summary>The described types for which AMQPNetLite has classes.</summary>
internal static class KnownDescriptors
{
    /// <summary>The field count of the sections of a message, which the library must not decode.</summary>
    public const int Section = -1;

    private static readonly Dictionary<string, ulong> CodesByName = [];
    private static readonly int?[] FieldCounts = new int?[0x79];

    /// <remarks>Creating the first of these objects also registers the library's decoders.</remarks>
    static KnownDescriptors()
    {
        (RestrictedDescribed, int)[] types =
        [
            (new Open(), 10), (new Begin(), 8), (new Attach(), 14), (new Flow(), 11), (new Transfer(), 11), (new Dispose(), 6),
            (new Detach(), 3), (new End(), 1), (new Close(), 1), (new Error(null), 3), (new Accepted(), 0),
            (new Rejected(), 1), (new Released(), 0), (new Modified(), 3), (new Source(), 11), (new Target(), 7), (new Coordinator(), 1),
            (new Declare(), 1), (new Discharge(), 2), (new Declared(), 1), (new TransactionalState(), 2), (new SaslMechanisms(), 1),
            (new SaslInit(), 3), (new SaslChallenge(), 1), (new SaslResponse(), 1), (new SaslOutcome(), 2), (new Header(), Section),
            (new DeliveryAnnotations(), Section), (new MessageAnnotations(), Section), (new Properties(), Section),
            (new ApplicationProperties(), Section), (new Data(), Section), (new AmqpSequence(), Section), (new AmqpValue(), Section),
            (new Footer(), Section),
        ];
        foreach (var (type, fields) in types)
        {
            (CodesByName[type.Descriptor.Name], FieldCounts[type.Descriptor.Code]) = (type.Descriptor.Code, fields);
        }

        // The library's class for this state is not public.
        (CodesByName["amqp:received:list"], FieldCounts[0x23]) = (0x23, 2);
    }

    /// <summary>Returns the numeric form of a descriptor; null if it is neither a number nor a known name.</summary>
    public static ulong? CodeOf(EncodedValue descriptor) =>
        descriptor.Text is { } name ? CodesByName.TryGetValue(name, out var code) ? code : null : descriptor.Unsigned;

    /// <summary>Returns the number of a type's fields, or <see cref="Section"/>; null for an unknown type.</summary>
    public static int? FieldCountOf(EncodedValue descriptor) =>
        CodeOf(descriptor) is { } code && code < (ulong)FieldCounts.Length ? FieldCounts[code] : null;
}
