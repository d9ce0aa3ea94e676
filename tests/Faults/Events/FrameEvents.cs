using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace ActorBroker.FaultHarness;

/// <summary>Sends malformed handshakes to a member's cluster port. It must close each connection, and neither grow nor be missed.</summary>
internal static class FrameEvents
{
    private const int Target = 2;
    private const int NonceBytes = 32;
    private const int MaxGrowthMiB = 96;

    [Event("bad-frames")]
    public static async Task SendAsync(Run run, ActorCluster cluster, int connections)
    {
        var (target, process) = (cluster.Nodes.ClusterEndPointOf(Target), cluster.Nodes.ProcessOf(Target));
        var singleton = cluster.FindSingleton();
        var grownMiB = 0.0;
        await run.Steps.RunAsync($"send bad frames on {connections} connections", () =>
        {
            // The first connections let the pools grow.
            SendEach(target, run.Random, connections / 10);
            var residentMiB = process.ResidentMiB;
            SendEach(target, run.Random, connections);
            grownMiB = process.ResidentMiB - residentMiB;
        });
        run.Report.Add($"the node grows by at most {MaxGrowthMiB} MiB", grownMiB <= MaxGrowthMiB, $"{grownMiB:+0;-0} MiB");
        if (cluster.FindSingleton() != singleton
            || cluster.ReadEvents().Exists(static e => e is { Kind: "member", Words: ["unreachable", ..] }))
        {
            throw new TimeoutException("a node became unreachable");
        }
    }

    public static byte[] FrameOf(byte[] content)
    {
        byte[] frame = [0, 0, 0, 0, .. content];
        BinaryPrimitives.WriteInt32LittleEndian(frame, content.Length);
        return frame;
    }

    private static void SendEach(IPEndPoint target, Random random, int connections)
    {
        var buffer = new byte[4096];
        for (var number = 0; number < connections; number++)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 20_000, NoDelay = true };
            socket.Connect(target);
            try
            {
                socket.Send(Mutate(random, number % 5));
                socket.Shutdown(SocketShutdown.Send);
                while (socket.Receive(buffer) > 0)
                {
                    // The node may respond to a greeting before it closes the connection.
                }
            }
            catch (SocketException error)
            {
                if (error.SocketErrorCode is SocketError.TimedOut or SocketError.WouldBlock)
                {
                    throw new TimeoutException($"the node left connection {number} open");
                }
            }
        }
    }

    /// <summary>Returns noise, a huge frame's start, a changed greeting, a greeting with a false proof, or a part of a greeting.</summary>
    private static byte[] Mutate(Random random, int kind)
    {
        var clusterId = "faults"u8;
        var greeting = FrameOf([.. "ABKC"u8, 1, 1, 0, 0, 0, 4, .. Noise(NonceBytes), (byte)clusterId.Length, .. clusterId]);
        for (var flips = kind == 2 ? random.Next(1, 6) : 0; flips > 0; flips--)
        {
            greeting[random.Next(greeting.Length)] ^= (byte)random.Next(1, 256);
        }

        return kind switch
        {
            0 => Noise(random.Next(1, 2_000)),
            1 => [.. BitConverter.GetBytes(random.Next(1 << 20, int.MaxValue)), .. Noise(60)],
            2 => greeting,
            3 => [.. greeting, .. FrameOf(Noise(NonceBytes))],
            _ => greeting[..random.Next(1, greeting.Length)],
        };

        byte[] Noise(int count)
        {
            var bytes = new byte[count];
            random.NextBytes(bytes);
            return bytes;
        }
    }
}
