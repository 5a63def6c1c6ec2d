//! A client's TLS connection that reads many records with one system call, decrypts them in place,
//! and holds no buffer while it is idle. rustls' own stream reads 4 KiB at a time and resizes its
//! buffer for each read, which is much of the cost of a watch event.

use super::link::Tls;
use crate::limits;
use bytes::{Buf, BytesMut};
use futures_rustls::rustls::client::UnbufferedClientConnection;
use futures_rustls::rustls::unbuffered::{ConnectionState, EncodeError, EncryptError};
use std::future::poll_fn;
use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::net::TcpStream;

pub(crate) struct TlsStream {
    socket: TcpStream,
    session: UnbufferedClientConnection,
    /// Received, and not yet decrypted.
    incoming: BytesMut,
    /// Decrypted, and not yet read.
    plaintext: BytesMut,
    /// Encrypted, and not yet sent.
    outgoing: BytesMut,
    /// The server will send nothing more.
    has_ended: bool,
}

#[derive(PartialEq)]
enum Step {
    Advanced,
    /// The handshake needs more bytes from the server.
    Handshaking,
    /// No whole record is left, and the data to write has been encrypted.
    Idle,
}

impl TlsStream {
    pub(crate) async fn connect(socket: TcpStream, tls: Tls) -> io::Result<Self> {
        let session = UnbufferedClientConnection::new(tls.config, tls.name).map_err(invalid)?;
        let [incoming, plaintext, outgoing] = Default::default();
        let mut stream = Self { socket, session, incoming, plaintext, outgoing, has_ended: false };
        loop {
            match stream.step(&mut ReadBuf::new(&mut []), &[])? {
                Step::Advanced => {}
                Step::Idle => return stream.flush().await.map(|()| stream),
                Step::Handshaking if stream.has_ended => {
                    return Err(io::Error::other(
                        "the server closed the connection in the TLS handshake",
                    ));
                }
                Step::Handshaking => {
                    stream.flush().await?;
                    poll_fn(|context| stream.poll_receive(context)).await?;
                }
            }
        }
    }

    pub(crate) fn alpn_protocol(&self) -> Option<&[u8]> {
        self.session.alpn_protocol()
    }

    /// Processes the next record, whose plaintext goes to `read` as far as it fits. If there is
    /// none, it encrypts `write`.
    fn step(&mut self, read: &mut ReadBuf<'_>, write: &[u8]) -> io::Result<Step> {
        let status = self.session.process_tls_records(&mut self.incoming);
        let mut processed = status.discard;
        let mut step = Step::Advanced;
        match status.state.map_err(invalid)? {
            ConnectionState::ReadTraffic(mut traffic) => {
                while let Some(record) = traffic.next_record().transpose().map_err(invalid)? {
                    self.plaintext.extend_from_slice(&record.payload[put(read, record.payload)..]);
                    processed += record.discard;
                }
            }
            // rustls tells how much room it needs by refusing to write into none.
            ConnectionState::EncodeTlsData(mut data) => {
                if let Err(EncodeError::InsufficientSize(size)) = data.encode(&mut []) {
                    data.encode(grow(&mut self.outgoing, size.required_size)).map_err(invalid)?;
                }
            }
            ConnectionState::WriteTraffic(mut traffic) => {
                let mut encrypted = traffic.encrypt(write, &mut []);
                let start = self.outgoing.len();
                while let Err(EncryptError::InsufficientSize(size)) = encrypted {
                    self.outgoing.truncate(start);
                    encrypted =
                        traffic.encrypt(write, grow(&mut self.outgoing, size.required_size));
                }
                self.outgoing.truncate(start + encrypted.map_err(invalid)?);
                step = Step::Idle;
            }
            ConnectionState::TransmitTlsData(data) => data.done(),
            ConnectionState::BlockedHandshake => step = Step::Handshaking,
            ConnectionState::PeerClosed => self.has_ended = true,
            _ => return Err(io::ErrorKind::NotConnected.into()),
        }
        consume(&mut self.incoming, processed);
        Ok(step)
    }

    fn poll_receive(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.socket.poll_read_ready(context))?;
        if self.incoming.len() > limits::TLS_READ_BYTES {
            return Poll::Ready(Err(io::Error::other("a TLS message is larger than the limit")));
        }
        self.incoming.reserve(limits::TLS_READ_BYTES);
        let received = pin!(self.socket.read_buf(&mut self.incoming)).poll(context);
        consume(&mut self.incoming, 0);
        // HTTP notices by itself if a response was cut off.
        received.map_ok(|length| self.has_ended |= length == 0)
    }
}

fn invalid(error: impl std::error::Error + Send + Sync + 'static) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}

/// Copies as many bytes as fit, and returns their number.
fn put(out: &mut ReadBuf<'_>, bytes: &[u8]) -> usize {
    let length = bytes.len().min(out.remaining());
    out.put_slice(&bytes[..length]);
    length
}

fn grow(buffer: &mut BytesMut, length: usize) -> &mut [u8] {
    let start = buffer.len();
    buffer.resize(start + length, 0);
    &mut buffer[start..]
}

/// Frees a buffer that becomes empty, so that the next connection gets memory that is in the cache.
fn consume(buffer: &mut BytesMut, length: usize) {
    if length == buffer.len() { *buffer = BytesMut::new() } else { buffer.advance(length) }
}

impl AsyncRead for TlsStream {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        out: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let room = out.remaining();
        let length = put(out, &this.plaintext);
        consume(&mut this.plaintext, length);
        while out.remaining() > 0 && !this.has_ended {
            if this.incoming.is_empty() || this.step(out, &[])? != Step::Advanced {
                if out.remaining() < room {
                    break;
                }
                ready!(this.poll_receive(context))?;
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for TlsStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.outgoing.len() >= limits::TLS_WRITE_BYTES {
            ready!(self.as_mut().poll_flush(context))?;
        }
        let bytes = &bytes[..bytes.len().min(limits::TLS_WRITE_BYTES)];
        while self.step(&mut ReadBuf::new(&mut []), bytes)? == Step::Advanced {}
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self { socket, outgoing, .. } = self.get_mut();
        while !outgoing.is_empty() {
            let sent = ready!(Pin::new(&mut *socket).poll_write(context, outgoing))?;
            consume(outgoing, sent);
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.as_mut().poll_flush(context))?;
        Pin::new(&mut self.socket).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::grpc::Endpoint;
    use crate::load::tls::{TlsSettings, loopback_acceptor};
    use tokio::net::TcpListener;
    use tokio_util::compat::{FuturesAsyncReadCompatExt, TokioAsyncReadCompatExt};

    /// Connects to a server that echoes, and changes its keys after every read.
    async fn echo(is_trusted: bool) -> io::Result<TlsStream> {
        let (acceptor, own) = loopback_acceptor().unwrap();
        let trusted = if is_trusted { own } else { loopback_acceptor().unwrap().1 };
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        tokio::spawn(async move {
            let mut stream = acceptor.accept(listener.accept().await?.0.compat()).await?.compat();
            let mut buffer = vec![0; 50_000];
            while let Ok(length @ 1..) = stream.read(&mut buffer).await {
                stream.write_all(&buffer[..length]).await?;
                stream.get_mut().get_mut().1.refresh_traffic_keys().unwrap();
                stream.flush().await?;
            }
            stream.shutdown().await
        });
        let settings = TlsSettings { authorities: Some(trusted.into()), ..TlsSettings::default() };
        let tls = settings.build(&Endpoint::parse(&address.to_string()).unwrap()).unwrap();
        TlsStream::connect(TcpStream::connect(address).await?, tls).await
    }

    #[tokio::test]
    async fn bytes_arrive_in_order_whatever_the_sizes_and_no_buffer_is_left() {
        let mut stream = echo(true).await.unwrap();
        for (length, step) in [(1, 1), (16_385, 7), (100_000, 16_384), (100_000, 100_000)] {
            let sent: Vec<u8> = (0..=250).cycle().take(length).collect();
            stream.write_all(&sent).await.and(stream.flush().await).unwrap();
            let mut received = vec![0; length];
            for part in received.chunks_mut(step) {
                stream.read_exact(part).await.unwrap();
            }
            assert!(received == sent, "{length} bytes in reads of {step}");
        }
        stream.shutdown().await.unwrap();
        assert_eq!(stream.read(&mut [0]).await.unwrap(), 0);
        assert_eq!([stream.incoming.capacity(), stream.plaintext.capacity()], [0, 0]);
    }

    #[tokio::test]
    async fn an_untrusted_server_is_refused() {
        let error = echo(false).await.err().unwrap();
        assert!(error.to_string().contains("invalid peer certificate"), "{error}");
    }
}
