package io.argosy.cli.migrate.source;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.wire.tls.PemCodec;
import io.argosy.wire.tls.PemFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** Opens the sockets to RocketMQ's servers, with or without TLS. */
final class SourceSockets {

    private static final int CONNECT_MILLIS = 5_000;
    private static final int HANDSHAKE_MILLIS = 15_000;

    private final Optional<SSLContext> context;
    private final boolean verifiesServers;

    SourceSockets(Optional<SourceAccess.Tls> tls) {
        context = tls.map(SourceSockets::createContext);
        verifiesServers = tls.filter(SourceAccess.Tls::insecure).isEmpty();
    }

    Socket connect(String address) throws IOException {
        int colon = address.lastIndexOf(':');
        String host = address.substring(0, colon);
        int port = Integer.parseInt(address.substring(colon + 1));
        Socket socket = new Socket();
        try {
            socket.setTcpNoDelay(true);
            socket.connect(new InetSocketAddress(host, port), CONNECT_MILLIS);
            if (context.isEmpty()) {
                return socket;
            }
            SSLSocket secured = (SSLSocket) context.get().getSocketFactory().createSocket(socket, host, port, true);
            if (verifiesServers) {
                SSLParameters parameters = secured.getSSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                secured.setSSLParameters(parameters);
            }
            secured.setSoTimeout(HANDSHAKE_MILLIS);
            secured.startHandshake();
            secured.setSoTimeout(0);
            return secured;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private static SSLContext createContext(SourceAccess.Tls tls) {
        try {
            if (!tls.insecure() && tls.caFile().isEmpty()) {
                return SSLContext.getDefault();
            }
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    null,
                    tls.insecure()
                            ? new TrustManager[] {new AnyServerTrustManager()}
                            : trust(tls.caFile().orElseThrow()),
                    null);
            return context;
        } catch (IOException e) {
            throw CommandFailure.usage("cannot read the file of --from-tls-ca: " + FileErrorText.describe(e));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw CommandFailure.usage("cannot use TLS for RocketMQ: " + e.getMessage());
        }
    }

    private static TrustManager[] trust(Path file) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (X509Certificate certificate : PemCodec.parseCertificates(file, PemFiles.readText(file))) {
            store.setCertificateEntry("ca-" + store.size(), certificate);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }

    /** Implements {@code --from-tls-insecure}. */
    private static final class AnyServerTrustManager implements X509TrustManager {

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) {
            throw new UnsupportedOperationException("only for connections to servers");
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) {
            // The user has turned verification off.
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
