using System.Net;
using System.Net.NetworkInformation;
using ActorBroker.Model.Options;

namespace ActorBroker.Server.Network;

/// <summary>Finds the host name by which a client reaches a container, for <see cref="ListenerOptions.AdvertisesRoute"/>.</summary>
internal static class ClientRoute
{
    private static readonly IPAddress DockerDesktopHost = IPAddress.Parse("192.168.65.1");

    private static readonly Lazy<IPAddress[]> Gateways = new(FindGateways);

    /// <summary>Returns localhost for a client of a published port, and otherwise the address that it connected to.</summary>
    public static string FindHost(IPAddress remote, IPAddress local) =>
        // Docker forwards a published port from the network's gateway, and rootless Podman from the container's own address.
        remote.Equals(local) || remote.Equals(DockerDesktopHost) || Gateways.Value.Contains(remote) ? "localhost" : $"{local}";

    private static IPAddress[] FindGateways()
    {
        try
        {
            return
            [
                .. NetworkInterface.GetAllNetworkInterfaces().SelectMany(static one => one.GetIPProperties().GatewayAddresses)
                    .Select(static gateway => gateway.Address),
            ];
        }
        catch (NetworkInformationException)
        {
            return [];
        }
    }
}
