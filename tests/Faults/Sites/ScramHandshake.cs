using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.FaultHarness;

/// <summary>Authenticates a raw connection with SCRAM-SHA-512 (RFC 5802).</summary>
internal static class ScramHandshake
{
    private const short Version = 1;

    /// <exception cref="IOException">The node rejected the user, or closed the connection.</exception>
    public static void Run(WireConnection connection, ClientSasl user)
    {
        connection.Call<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "SCRAM-SHA-512" }, Version);
        var first = $"n={user.UserName},r={Guid.NewGuid():N}";
        var challenge = Exchange(connection, $"n,,{first}");
        var fields = challenge.Split(',').ToDictionary(static field => field[0], static field => field[2..]);
        var salted = Rfc2898DeriveBytes.Pbkdf2(
            user.Password!, Convert.FromBase64String(fields['s']), int.Parse(fields['i']), HashAlgorithmName.SHA512, 64);
        var key = HMACSHA512.HashData(salted, "Client Key"u8);
        var final = $"c=biws,r={fields['r']}";
        var signature = HMACSHA512.HashData(SHA512.HashData(key), Encoding.UTF8.GetBytes($"{first},{challenge},{final}"));
        byte[] proof = [.. key.Zip(signature, static (left, right) => (byte)(left ^ right))];
        Exchange(connection, $"{final},p={Convert.ToBase64String(proof)}");
    }

    private static string Exchange(WireConnection connection, string message)
    {
        var request = new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes(message) };
        var response = connection.Call<SaslAuthenticateResponse>(request, Version);
        return response.ErrorCode == ErrorCode.None
            ? Encoding.UTF8.GetString(response.AuthBytes.ToArray())
            : throw new IOException($"Failed to authenticate: {response.ErrorMessage}");
    }
}
