using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Network.Outbound;

namespace ActorBroker.Connectors.MySql.Wire;

/// <summary>Where and how to connect.</summary>
/// <param name="Tls">Null disables TLS.</param>
internal sealed record MySqlEndpoint(string Host, int Port, string User, string Password, SslClientAuthenticationOptions? Tls)
{
    public bool RequiresTls { get; init; }

    public bool AllowsKeyRetrieval { get; init; }

    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public AddressGuard Guard { get; init; } = new();

    public override string ToString() => $"{Host}:{Port}";
}

/// <summary>Negotiates TLS, and authenticates with <c>mysql_native_password</c> or <c>caching_sha2_password</c>.</summary>
internal sealed class MySqlHandshake(PacketChannel channel, MySqlEndpoint endpoint, CancellationToken cancellation)
{
    private const string Native = "mysql_native_password";
    private const string CachingSha2 = "caching_sha2_password";
    private const int NonceBytes = 20;
    private const byte Utf8Collation = 45;
    private const int TlsCapability = 0x800;

    // Long passwords, long flags, protocol 4.1, transactions, secure connection and authentication plug-ins. LOCAL INFILE is off.
    private const int Capabilities = 0x1 | 0x4 | 0x200 | 0x2000 | 0x8000 | 0x80000;

    private readonly byte[] password = Encoding.UTF8.GetBytes(endpoint.Password);
    private byte[] nonce = [];
    private string method = Native;

    public async Task RunAsync()
    {
        var usesTls = ReadGreeting((await channel.ReadAsync(cancellation)).Span) && endpoint.Tls is not null;
        if (!usesTls && endpoint.RequiresTls)
        {
            throw new PluginSettingsException(
                "database.ssl.mode", $"The server at {endpoint} does not offer TLS. Enable TLS on the server.");
        }

        byte[] header =
        [
            .. PacketChannel.Bytes(Capabilities | (usesTls ? TlsCapability : 0), 4), .. PacketChannel.Bytes(1 << 30, 4), Utf8Collation,
            .. new byte[23],
        ];
        if (usesTls)
        {
            await channel.SendAsync(header, cancellation);
            await StartTlsAsync();
        }

        var proof = Scramble();
        await channel.SendAsync(
            [.. header, .. Terminated(endpoint.User), (byte)proof.Length, .. proof, .. Terminated(method)], cancellation);
        for (var round = 0; round < 8; round++)
        {
            var packet = (await channel.ReadAsync(cancellation)).ToArray();
            MySqlServerException.ThrowIfError(packet);
            if (packet is [0, ..])
            {
                channel.Limit = PacketChannel.MaxPacketBytes;
                return;
            }

            if (Respond(packet, usesTls) is { } response)
            {
                await channel.SendAsync(response, cancellation);
            }
        }

        throw new InvalidDataException("The server does not finish the authentication.");
    }

    private static byte[] Terminated(string text) => [.. Encoding.UTF8.GetBytes(text), 0];

    private static byte[] Xor(byte[] data, byte[] mask) => [.. data.Select((part, index) => (byte)(part ^ mask[index % mask.Length]))];

    /// <returns>Whether the server offers TLS.</returns>
    private bool ReadGreeting(ReadOnlySpan<byte> packet)
    {
        MySqlServerException.ThrowIfError(packet);
        var cursor = new PacketCursor(packet);
        if (cursor.Byte() != 10)
        {
            throw new InvalidDataException("The server does not use MySQL's protocol.");
        }

        cursor.Terminated();
        cursor.UInt32();
        var firstPart = cursor.Take(9)[..8];
        var capabilities = cursor.UInt16();
        cursor.Take(16);
        nonce = [.. firstPart, .. cursor.Take(13)[..12]];
        method = cursor.Terminated() == CachingSha2 ? CachingSha2 : Native;
        return (capabilities & TlsCapability) != 0;
    }

    private async Task StartTlsAsync()
    {
        if (channel.HasUnreadBytes)
        {
            throw new InvalidDataException("The server sent unencrypted data after its greeting.");
        }

        var tls = new SslStream(channel.Stream);
        channel.Stream = tls;
        try
        {
            await tls.AuthenticateAsClientAsync(endpoint.Tls!, cancellation);
        }
        catch (AuthenticationException error)
        {
            throw new PluginSettingsException(
                "database.ssl.mode",
                    $"Failed to set up TLS with {endpoint}: {error.Message} Check database.ssl.truststore and the host name.");
        }
    }

    private byte[]? Respond(byte[] packet, bool usesTls)
    {
        switch (packet)
        {
            case [0xFE, ..]:
                var cursor = new PacketCursor(packet.AsSpan(1));
                method = cursor.Terminated();
                nonce = method is Native or CachingSha2
                    ? cursor.Take(NonceBytes).ToArray()
                    : throw new PluginSettingsException(
                        "database.user", $"The server asks for {method}. Use an account with {CachingSha2} or {Native}.");
                return Scramble();
            case [1, 3]:
                return null;
            case [1, 4] when usesTls:
                return [.. password, 0];
            case [1, 4]:
                return endpoint.AllowsKeyRetrieval ? [2] : throw new PluginSettingsException(
                    "database.ssl.mode",
                    $"The first login with {CachingSha2} needs TLS. Enable TLS, or set database.allowPublicKeyRetrieval=true.");
            case [1, ..] when endpoint.AllowsKeyRetrieval:
                return Encrypt(Encoding.ASCII.GetString(packet.AsSpan(1)));
            default:
                throw new InvalidDataException("The server sent an unexpected packet during the authentication.");
        }
    }

    private byte[] Encrypt(string publicKey)
    {
        try
        {
            using var key = RSA.Create();
            key.ImportFromPem(publicKey);
            return key.Encrypt(Xor([.. password, 0], nonce), RSAEncryptionPadding.OaepSHA1);
        }
        catch (Exception error) when (error is ArgumentException or CryptographicException)
        {
            throw new InvalidDataException($"Failed to encrypt the password with the server's public key: {error.Message}", error);
        }
    }

    private byte[] Scramble()
    {
        if (password.Length == 0)
        {
            return [];
        }

        var algorithm = method == Native ? HashAlgorithmName.SHA1 : HashAlgorithmName.SHA256;
        var once = CryptographicOperations.HashData(algorithm, password);
        var twice = CryptographicOperations.HashData(algorithm, once);
        byte[] salted = method == Native ? [.. nonce, .. twice] : [.. twice, .. nonce];
        return Xor(once, CryptographicOperations.HashData(algorithm, salted));
    }
}
