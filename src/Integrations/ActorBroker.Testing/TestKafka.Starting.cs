namespace ActorBroker.Testing;

/// <summary>The start of a cluster, and the reasons why it fails.</summary>
public sealed partial class TestKafka
{
    private async Task BeginAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(options.StartTimeout);
        var step = "waiting for its nodes";
        try
        {
            await StartNodesAsync(limit.Token).ConfigureAwait(false);
            ThrowIfPortIsMissing();
            step = "creating its ACLs, topics and entities";
            await new InitialContents(options, Admin, nodes[0]).CreateAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException error) when (limit.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            var advice = memory is null ? $" Check that the data in {options.DataDirectory} is from {options.Brokers} broker(s)." : "";
            throw new TimeoutException(
                $"The cluster was still {step} after {options.StartTimeout.TotalSeconds} s.{advice} {warnings.Describe()}", error);
        }
    }

    private async Task StartNodesAsync(CancellationToken cancellation)
    {
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await Task.WhenAll(nodes.Select(StartNodeAsync)).ConfigureAwait(false);
        foreach (var node in nodes)
        {
            await node.Parts!.Broker.Cluster
                .WhenAsync(
                    image => image.Brokers.Values.Count(static broker => broker.IsActive) == nodes.Length,
                    options.StartTimeout, TimeProvider.System)
                .WaitAsync(cancellation).ConfigureAwait(false);
        }

        async Task StartNodeAsync(TestNode node)
        {
            try
            {
                await node.StartAsync(failed.Token).ConfigureAwait(false);
            }
            catch
            {
                // The other nodes would wait for this one until the timeout.
                await failed.CancelAsync().ConfigureAwait(false);
                throw;
            }
        }
    }

    /// <summary>Only one node can have a configured port. If none has it, the test would talk to another process.</summary>
    private void ThrowIfPortIsMissing()
    {
        if (nodes[0].PortProblems.FirstOrDefault(problem => nodes.All(node => node.PortProblems.Contains(problem))) is { } failure)
        {
            throw new IOException($"The cluster {failure}");
        }
    }
}
