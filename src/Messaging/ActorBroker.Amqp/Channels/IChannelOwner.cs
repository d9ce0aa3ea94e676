using ActorBroker.Amqp.Wire;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Amqp.Channels;

/// <summary>What channels need from their connection.</summary>
internal interface IChannelOwner
{
    string Name { get; }

    /// <summary>Gets whether the client has announced that it accepts basic.cancel.</summary>
    bool AcceptsCancels { get; }

    /// <summary>Gets whether the client expects a prefetch that is not global to limit the whole channel, as in the specification.</summary>
    bool AdjustsPrefetch { get; }

    SerialMailbox Mailbox { get; }

    AmqpWriter Output { get; }

    ILogger Logger { get; }

    /// <summary>Completes when the client has read enough of the responses for more to be written.</summary>
    Task WaitForOutputAsync();

    /// <summary>Closes the connection because of an error, which may be an unexpected one.</summary>
    void Fail(Exception error);

    /// <summary>Leases the memory of a new channel or consumer.</summary>
    /// <exception cref="AmqpException">The user holds too much memory.</exception>
    void ReserveObject();

    /// <summary>Frees the number of a channel that has closed.</summary>
    void Remove(AmqpChannel channel);
}
