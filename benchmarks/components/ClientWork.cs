using System.Diagnostics;

namespace ActorBroker.Benchmarks;

/// <summary>What each client has to do in <see cref="ClientsBenchmark"/>.</summary>
internal interface IClientUnderTest : IDisposable
{
    /// <summary>Makes another producer, with this linger time; null for the client's default.</summary>
    void Begin(int? lingerMs);

    /// <summary>Produces one record, and waits for its delivery.</summary>
    Task ProduceAsync(byte[] value);

    /// <summary>Produces records without waiting for each, and returns when all are delivered.</summary>
    Task ProduceAllAsync(byte[] value, int count);

    /// <summary>Reads so many records from the start of the topic.</summary>
    Task ConsumeAllAsync(int count);
}

/// <summary>The work itself, and its figures by their names.</summary>
internal static class ClientWork
{
    private const int WarmCalls = 20_000;
    private const int SlowCalls = 200;
    private const int Calls = 20_000;
    private const int WarmRecords = 500_000;
    private const int Records = 2_000_000;
    private const int RecordBytes = 100;

    public static List<(string Name, double Value)> Run(IClientUnderTest client, bool isShort)
    {
        var figures = new List<(string Name, double Value)>();
        RunAsync(client, figures, isShort).Wait();
        return figures;
    }

    private static async Task RunAsync(IClientUnderTest client, List<(string Name, double Value)> figures, bool isShort)
    {
        var value = new byte[RecordBytes];
        new Random(5).NextBytes(value);
        client.Begin(lingerMs: 0);
        await CallAsync(client, value, WarmCalls);
        await MeasureAsync(figures, "one awaited record, linger.ms=0", Calls, "call", async () => await CallAsync(client, value, Calls));
        client.Begin(lingerMs: null);
        await CallAsync(client, value, SlowCalls);
        await MeasureAsync(figures, "one awaited record, defaults", SlowCalls, "call", async () => await CallAsync(client, value, SlowCalls));

        if (isShort)
        {
            return;
        }

        client.Begin(lingerMs: 5);
        await client.ProduceAllAsync(value, WarmRecords);
        await MeasureAsync(figures, "produce", Records, "record", async () =>
        {
            await client.ProduceAllAsync(value, Records);
            return null;
        });
        await client.ConsumeAllAsync(WarmRecords);
        await MeasureAsync(figures, "consume", Records, "record", async () =>
        {
            await client.ConsumeAllAsync(Records);
            return null;
        });
    }

    /// <returns>Microseconds of each call, sorted.</returns>
    private static async Task<double[]?> CallAsync(IClientUnderTest client, byte[] value, int count)
    {
        var times = new double[count];
        for (var i = 0; i < count; i++)
        {
            var started = Stopwatch.GetTimestamp();
            await client.ProduceAsync(value);
            times[i] = Stopwatch.GetElapsedTime(started).TotalMicroseconds;
        }

        Array.Sort(times);
        return times;
    }

    private static async Task MeasureAsync(List<(string Name, double Value)> figures, string name, int count, string unit, Func<Task<double[]?>> work)
    {
        var cpu = Environment.CpuUsage.TotalTime;
        var allocated = GC.GetTotalAllocatedBytes(precise: true);
        var started = Stopwatch.GetTimestamp();
        var times = await work();
        var elapsed = Stopwatch.GetElapsedTime(started);
        if (times is null)
        {
            figures.Add(($"{name}, million records/s", count / elapsed.TotalMicroseconds));
        }
        else
        {
            figures.Add(($"{name}, p50 microseconds", times[count / 2]));
            figures.Add(($"{name}, p99 microseconds", times[count * 99 / 100]));
        }

        figures.Add(($"{name}, CPU microseconds a {unit}", (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / count));
        figures.Add(($"{name}, managed bytes allocated a {unit}", (GC.GetTotalAllocatedBytes(precise: true) - allocated) / (double)count));
    }
}
