using System.Text.Json.Nodes;

namespace ActorBroker.Amqp.Management.Common;

/// <summary>
/// With <c>progress=true</c>, precedes the result of long work with lines of JSON that have <c>done</c> and
/// <c>total</c>.
/// </summary>
internal sealed class ProgressResponse(ManagementCall call)
{
    public const string Parameter = "progress";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    public bool IsWanted { get; } = call.QueryFlag(Parameter);

    /// <summary>Waits for the work. After the first line, a failure can only be reported in the result.</summary>
    public async Task FollowAsync(Task work, Func<(long Done, long Total)> read)
    {
        if (IsWanted)
        {
            call.Response.ContentType = "application/x-ndjson";
        }

        try
        {
            while (IsWanted && await Task.WhenAny(work, Task.Delay(Interval, call.Service.Context.Time)) != work)
            {
                var (done, total) = read();
                await call.WriteAsync(new JsonObject { ["done"] = done, ["total"] = total });
            }
        }
        finally
        {
            // The work uses the request's caller, so it must not outlive the request.
            await work;
        }
    }
}
