using System.IO.Pipelines;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Model;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Http.Connections;

/// <summary>Puts encryption between a connection and Kestrel, whose own wants the hosting around it.</summary>
internal static class EncryptedConnections
{
    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, ILogger logger)
    {
        var peer = connection.Features.GetRequiredFeature<HttpPeer>();
        if (peer.Port?.Handshake is not { } handshake)
        {
            await next(connection).ConfigureAwait(false);
            return;
        }

        var plain = connection.Transport;
        try
        {
            var (stream, principal) = await handshake(new PipeStream(plain)).ConfigureAwait(false);
            await using (stream.ConfigureAwait(false))
            {
                connection.Transport = new StreamPipes(stream);
                connection.Features.Set<ITlsConnectionFeature>(new IsEncrypted());
                peer.CertificatePrincipal = principal;
                await next(connection).ConfigureAwait(false);
            }
        }
        catch (IOException refused)
        {
            HttpTrace.NotEncrypted(logger, connection.RemoteEndPoint, refused.Message);
        }
        finally
        {
            connection.Transport = plain;
        }
    }

    /// <summary>Says that the connection is encrypted: its scheme is https then.</summary>
    private sealed class IsEncrypted : ITlsConnectionFeature
    {
        public X509Certificate2? ClientCertificate { get; set; }

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult<X509Certificate2?>(null);
    }

    private sealed class StreamPipes(Stream stream) : IDuplexPipe
    {
        public PipeReader Input { get; } = PipeReader.Create(stream, new StreamPipeReaderOptions(leaveOpen: true));

        public PipeWriter Output { get; } = PipeWriter.Create(stream, new StreamPipeWriterOptions(leaveOpen: true));
    }

    /// <summary>Both directions of a pipe as one stream.</summary>
    private sealed class PipeStream(IDuplexPipe pipe) : SequentialStream
    {
        private readonly Stream input = pipe.Input.AsStream(leaveOpen: true);
        private readonly Stream output = pipe.Output.AsStream(leaveOpen: true);

        public override int Read(Span<byte> buffer) => input.Read(buffer);

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => input.ReadAsync(buffer, cancellationToken);

        public override void Write(ReadOnlySpan<byte> buffer) => output.Write(buffer);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => output.WriteAsync(buffer, cancellationToken);

        public override void Flush() => output.Flush();

        public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);
    }
}
