namespace ActorBroker.FaultHarness;

/// <summary>Completes a workload's history on a healed cluster. The load continues, so that tiering uploads its segments.</summary>
internal sealed class Audit(Workload workload, IReadOnlyList<int> nodes, TimeSpan timeout)
{
    private readonly History history = workload.History;

    /// <summary>Returns why the audit could not finish; null if it did.</summary>
    public async Task<string?> RunAsync()
    {
        history.Add(new(EntryKind.Audit));
        try
        {
            var stall = history.Promise.HasReceivers && !workload.HasFailed ? await DrainAsync() : null;
            if (await AwaitAsync("reading the stored messages", workload.ReadStoredAsync()) is { } stored)
            {
                foreach (var (id, offset) in stored)
                {
                    history.Add(new(EntryKind.Stored, id) { Offset = offset });
                }

                if (stall is null || !history.Promise.IsStoredLater)
                {
                    history.Add(new(EntryKind.ReadBack));
                }
            }

            foreach (var id in await AwaitAsync("checking the state", workload.FindLostStateAsync()))
            {
                history.Add(new(EntryKind.Reported, $"lost state of {id}"));
            }

            await workload.CheckAsync(isFinal: true);
            return stall;
        }
        catch (Exception error) when (error is AnomalyException or InvalidDataException)
        {
            workload.Fail(error.Message);
            return null;
        }
        catch (Exception error)
        {
            return error is TimeoutException ? error.Message : $"the audit failed: {error}";
        }
    }

    /// <summary>A message is lost only if the receivers get newer ones in every lane, so a backlog does not count as a loss.</summary>
    private async Task<string?> DrainAsync()
    {
        var owed = history.Acknowledged;
        var missing = await Steps.AwaitEmptyAsync(() => owed.FindAll(id => history.DeliveriesOf(id) == 0), timeout);
        if (missing is not [] && await Steps.FindStalledLanesAsync(workload, nodes, timeout) is [_, ..] lanes)
        {
            return $"{missing.Count} messages are still undelivered, and lanes {string.Join(", ", lanes)} make no progress";
        }

        history.Add(new(EntryKind.Drained));
        return null;
    }

    /// <summary>A slow machine produces more messages and reads them more slowly, so the timeout applies only to a stall.</summary>
    private async Task<T> AwaitAsync<T>(string step, Task<T> task)
    {
        var audited = workload.Audited;
        while (await Task.WhenAny(task, Task.Delay(timeout)) != task)
        {
            if (workload.Audited == audited)
            {
                throw new TimeoutException($"{step} made no progress for {timeout.TotalSeconds} s, after {audited} messages");
            }

            audited = workload.Audited;
        }

        return await task;
    }
}
