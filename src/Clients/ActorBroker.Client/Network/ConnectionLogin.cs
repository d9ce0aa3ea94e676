using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Sasl;

namespace ActorBroker.Client;

/// <summary>Logs in on one connection, and again before the session that the broker gave it ends (KIP-368).</summary>
internal sealed class ConnectionLogin(ClientSasl sasl, int requestTimeoutMs)
{
    private long renewAt = long.MaxValue;

    /// <summary>Whether the session is so near its end that the next request has to wait for another login.</summary>
    public bool IsDue => renewAt != long.MaxValue && Environment.TickCount64 >= renewAt;

    /// <exception cref="KafkaAuthenticationException">The broker refuses the login, or does not prove who it is.</exception>
    public async Task RunAsync(BrokerConnection connection, CancellationToken cancellation)
    {
        var staleAt = long.MaxValue;
        try
        {
            var client = await CreateAsync(connection.Address.Host, cancellation).ConfigureAwait(false);
            staleAt = Environment.TickCount64 + requestTimeoutMs;
            await AgreeAsync(connection, cancellation).ConfigureAwait(false);
            var lifetimeMs = await ExchangeAsync(client, connection, cancellation).ConfigureAwait(false);

            // Like Kafka's clients after 85 to 95 percent of the time, so that many do not come at once.
            renewAt = lifetimeMs > 0 ? Environment.TickCount64 + (long)(lifetimeMs * (0.85 + (0.1 * Random.Shared.NextDouble()))) : long.MaxValue;
        }
        catch (Exception problem) when (problem is KafkaAuthenticationException or SaslException && Environment.TickCount64 > staleAt)
        {
            // A token or ticket can expire while the process is paused. The next attempt gets a new one.
            var message = $"authentication with {connection.Address} failed after more than {requestTimeoutMs} ms: {problem.Message}";
            throw new KafkaException(ErrorCode.NetworkException, message, problem);
        }
        catch (SaslException problem) when (problem.IsTransient)
        {
            throw new KafkaException(ErrorCode.NetworkException,
                $"authentication with {connection.Address} failed: {problem.Message}", problem);
        }
        catch (SaslException problem)
        {
            throw new KafkaAuthenticationException($"authentication with {connection.Address} failed: {problem.Message}", problem);
        }
    }

    private async Task<ISaslClient> CreateAsync(string host, CancellationToken cancellation)
    {
        try
        {
            return await SaslClients.CreateAsync(sasl.Mechanism, sasl.ToLogin(host), cancellation).ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is not (KafkaException or SaslException) && !cancellation.IsCancellationRequested)
        {
            // Of the user's own code that gets tokens.
            throw new KafkaAuthenticationException($"failed to obtain an authentication token: {problem.Message}", problem);
        }
    }

    private async Task AgreeAsync(BrokerConnection connection, CancellationToken cancellation)
    {
        // Before version 1 tokens had no frames of the protocol; that was before Kafka 1.0.
        var response = await connection.SendAheadAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = sasl.Mechanism }, 1, cancellation).ConfigureAwait(false);
        if (response.ErrorCode == ErrorCode.UnsupportedSaslMechanism)
        {
            throw new KafkaAuthenticationException(
                $"{connection.Address} does not support the SASL mechanism {sasl.Mechanism}; it offers "
                + $"{(response.Mechanisms.Count == 0 ? "none" : string.Join(", ", response.Mechanisms))}");
        }

        KafkaException.ThrowIf(response.ErrorCode, $"{connection.Address} cannot authenticate {sasl.Who} at the moment");
    }

    /// <returns>How many milliseconds the session lasts; 0 for as long as the connection.</returns>
    private async Task<long> ExchangeAsync(ISaslClient client, BrokerConnection connection, CancellationToken cancellation)
    {
        var version = connection.Versions.Choose(ApiKey.SaslAuthenticate);
        var lifetimeMs = 0L;
        var token = client.Respond([]);
        while (!client.IsComplete)
        {
            var response = await connection.SendAheadAsync<SaslAuthenticateResponse>(new SaslAuthenticateRequest { AuthBytes = token }, version, cancellation).ConfigureAwait(false);
            if (response.ErrorCode != ErrorCode.None)
            {
                throw new KafkaAuthenticationException(
                    $"{connection.Address} rejected {sasl.Who}: "
                    + $"{(response.ErrorMessage is { Length: > 0 } reason ? reason : response.ErrorCode.Message())}");
            }

            lifetimeMs = response.SessionLifetimeMs;
            token = client.Respond(response.AuthBytes.Span);
        }

        return lifetimeMs;
    }
}
