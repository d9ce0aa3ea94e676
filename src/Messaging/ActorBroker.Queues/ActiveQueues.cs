using ActorBroker.Model.Services;
using ActorBroker.Queues.BusEntities;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.StreamQueues;
using ActorBroker.Queues.Topology;
using ActorBroker.Queues.WorkQueues;

namespace ActorBroker.Queues;

/// <summary>Chooses the implementation for each <see cref="QueueKind"/>. Hosts know none of them.</summary>
internal static class ActiveQueues
{
    /// <inheritdoc cref="QueueLoader"/>
    public static async Task<Func<IActiveQueue>> LoadAsync(
        HostServices services, QueueMailbox mailbox, QueueDefinition queue, ILeaderLog? log)
    {
        if (log is null)
        {
            return () => new ActiveQueue(services, mailbox, queue, null, null);
        }

        // No channel opens before the end of the log is known, so no request can miss a confirmed message.
        var kind = queue.Kind;
        await log.CatchUpAsync(includesPending: kind == QueueKind.Entity, services.Context.Stopping).ConfigureAwait(false);
        if (kind == QueueKind.Stream)
        {
            return () => new ActiveStream(services, mailbox, queue, log);
        }

        var stored = await ProgressWriter.LoadAsync(services, queue, log).ConfigureAwait(false);
        return () => kind == QueueKind.Entity
            ? new ActiveEntity(services, mailbox, queue, log, stored)
            : new ActiveQueue(services, mailbox, queue, log, stored);
    }
}
